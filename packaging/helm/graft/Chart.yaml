apiVersion: v2
name: graft
description: A highly available graph database
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.25.0-0"
