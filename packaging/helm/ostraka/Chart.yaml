apiVersion: v2
name: ostraka
description: A sharded Ostraka cluster
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.27.0-0"
