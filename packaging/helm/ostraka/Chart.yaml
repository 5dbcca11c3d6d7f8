apiVersion: v2
name: ostraka
description: A sharded Ostraka cluster
version: 0.9.0
appVersion: 0.9.0
kubeVersion: ">=1.27.0-0"
