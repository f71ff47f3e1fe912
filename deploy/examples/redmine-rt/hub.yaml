# A hub with a single node. To run several, see docs/operate/hub.md.
apiVersion: entente/v1
kind: Hub
dir: data/hub
listen: {agents: 127.0.0.1:7443}
cluster:
  ca: ca
  name: n1
  nodes:
    n1: {agents: 127.0.0.1:7443}
metrics: 127.0.0.1:7490
