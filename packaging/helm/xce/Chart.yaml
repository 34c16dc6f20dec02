apiVersion: v2
name: xce
description: A highly available batch scheduler
type: application
# ./dev lint checks that both are the same as the file VERSION.
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.30.0-0"
