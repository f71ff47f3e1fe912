apiVersion: v2
name: entente-agent
description: An Entente agent, which syncs one company's business systems with its partners through a hub
type: application
version: 0.4.0-dev
appVersion: 0.4.0-dev
kubeVersion: ">=1.27.0-0"
keywords: [sync, integration, tickets, itsm]
