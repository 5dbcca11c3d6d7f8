# One host on one small node. It is unavailable while it restarts.
replicas: 1
storage: 10Gi
resources: {requests: {cpu: 100m}, limits: {memory: 2Gi}}
antiAffinity: {required: false}
