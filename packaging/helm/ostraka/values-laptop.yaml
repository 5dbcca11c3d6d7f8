# One node with 6 GB of memory. A replica set of one member is unavailable while it restarts.
config: {members: 1, storage: 2Gi, resources: {requests: {cpu: 100m}, limits: {memory: 1280Mi}}}
shards: 1
shard: {members: 1, storage: 5Gi, resources: {requests: {cpu: 100m}, limits: {memory: 1280Mi}}}
router: {members: 1, resources: {requests: {cpu: 100m}, limits: {memory: 1280Mi}}}
antiAffinity: {required: false}
