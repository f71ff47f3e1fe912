apiVersion: entente/v1
kind: Contexts
selected: demo
contexts:
  demo: {agents: [demo.sock]}
