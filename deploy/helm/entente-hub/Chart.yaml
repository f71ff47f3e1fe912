apiVersion: v2
name: entente-hub
description: An Entente hub, the replicated service through which agents sync business systems
type: application
version: 0.4.0-dev
appVersion: 0.4.0-dev
# The preStop action "sleep" is enabled by default since 1.30.
kubeVersion: ">=1.30.0-0"
keywords: [entente, sync, raft]
