apiVersion: v2
name: entente-agent
description: An Entente agent, which syncs one company's business systems with its partners through a hub
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.27.0-0"
keywords: [sync, integration, tickets, itsm]
