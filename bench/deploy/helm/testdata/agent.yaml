# The least that the agent chart needs.
site: acme
credentials: {existingSecret: acme-credentials}
config:
  hub:
    addresses: ["hub.example:7443"]
  connections:
    tracker:
      connector: jira
      url: https://tracker.acme.example
      auth:
        method: token
        secret_file: {secretName: tracker, key: token}
