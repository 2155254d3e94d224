apiVersion: v2
name: cairn
description: A durable, replicated key-value store
version: 0.8.0
appVersion: 0.8.0
# For ordinals that start at 1, and for the label with a pod's ordinal.
kubeVersion: ">=1.28.0-0"
