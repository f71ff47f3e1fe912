# A demo on one machine: a hub of three nodes, two companies that each have an agent and a simulated
# ticket system, Prometheus and Grafana. See docs/operate/install.md.
#
# The setup services run once at each "up", and change nothing if their work is done. The image has
# no shell, so they pass tokens through files. A new volume gets its owner from the image's
# /var/lib/entente, so the first service that uses a volume must mount it there.
#
# The first "up" copies ./acme and ./globex to the agents' volumes, where the consoles can edit them.
name: entente

x-restricted: &restricted
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-setup: &setup
  <<: *restricted
  image: ${IMAGE:-entente:latest}
  pull_policy: never # make image builds it
  user: "65532:65532"

x-server: &server
  <<: *setup
  restart: unless-stopped
  stop_grace_period: 1m

x-health: &health
  interval: 2s
  timeout: 10s
  retries: 5
  start_period: 2m

x-hub: &hub
  <<: *server
  command: [hub, run]
  healthcheck:
    <<: *health
    test: [CMD, /usr/bin/entente, hub, health]
  depends_on:
    create-ca: {condition: service_completed_successfully}

x-agent: &agent
  <<: *server
  command: [agent, run]
  environment: {ENTENTE_CONFIG: /var/lib/entente/config/agent.yaml}
  healthcheck:
    <<: *health
    test: [CMD, /usr/bin/entente, agent, health, --live]

services:
  create-ca:
    <<: *setup
    command: [hub, cert, init, --dir=/var/lib/entente/certs, --root-key-file=/var/lib/entente/root.key, --if-needed]
    volumes: ["ca:/var/lib/entente"]

  hub1:
    <<: *hub
    environment: {ENTENTE_CONFIG: /etc/entente/hub/hub.yaml, ENTENTE_CLUSTER_NAME: hub1}
    volumes: ["hub1:/var/lib/entente", "ca:/mnt/ca:ro", "./hub.yaml:/etc/entente/hub/hub.yaml:ro"]

  hub2:
    <<: *hub
    environment: {ENTENTE_CONFIG: /etc/entente/hub/hub.yaml, ENTENTE_CLUSTER_NAME: hub2}
    volumes: ["hub2:/var/lib/entente", "ca:/mnt/ca:ro", "./hub.yaml:/etc/entente/hub/hub.yaml:ro"]

  hub3:
    <<: *hub
    environment: {ENTENTE_CONFIG: /etc/entente/hub/hub.yaml, ENTENTE_CLUSTER_NAME: hub3}
    volumes: ["hub3:/var/lib/entente", "ca:/mnt/ca:ro", "./hub.yaml:/etc/entente/hub/hub.yaml:ro"]

  acme-tracker:
    <<: *server
    command: [dev, system, --connector=jira, --company=acme, "--listen=:8080", --allow-remote, --no-limits, --data-file=/var/lib/entente/tickets]
    ports: ["127.0.0.1:7801:8080"]
    volumes: ["acme-tracker:/var/lib/entente"]

  acme-token:
    <<: *setup
    command: [hub, token, create, --site=acme, --socket=/mnt/hub1/hub/admin.sock, --save=/var/lib/entente/token, --if-needed]
    volumes: ["acme:/var/lib/entente", "hub1:/mnt/hub1"]
    depends_on: &hub-is-ready
      hub1: {condition: service_healthy}
      hub2: {condition: service_healthy}
      hub3: {condition: service_healthy}

  acme-init:
    <<: *setup
    command: [agent, init, --dir=/var/lib/entente/config, --copy-from=/etc/entente/agent, --token-file=/var/lib/entente/token, --save=/var/lib/entente/recovery.key, --if-needed]
    volumes: &acme-volumes ["acme:/var/lib/entente", "./acme:/etc/entente/agent:ro"]
    depends_on:
      acme-token: {condition: service_completed_successfully}

  acme:
    <<: *agent
    ports: ["127.0.0.1:7811:7490"]
    volumes: *acme-volumes
    depends_on:
      acme-init: {condition: service_completed_successfully}
      acme-tracker: {condition: service_started}

  globex-desk:
    <<: *server
    command: [dev, system, --connector=servicenow, "--listen=:8080", --allow-remote, --no-limits, --data-file=/var/lib/entente/tickets]
    ports: ["127.0.0.1:7802:8080"]
    volumes: ["globex-desk:/var/lib/entente"]

  globex-token:
    <<: *setup
    command: [hub, token, create, --site=globex, --socket=/mnt/hub1/hub/admin.sock, --save=/var/lib/entente/token, --if-needed]
    volumes: ["globex:/var/lib/entente", "hub1:/mnt/hub1"]
    depends_on: *hub-is-ready

  globex-init:
    <<: *setup
    command: [agent, init, --dir=/var/lib/entente/config, --copy-from=/etc/entente/agent, --token-file=/var/lib/entente/token, --save=/var/lib/entente/recovery.key, --if-needed]
    volumes: &globex-volumes ["globex:/var/lib/entente", "./globex:/etc/entente/agent:ro"]
    depends_on:
      globex-token: {condition: service_completed_successfully}

  globex:
    <<: *agent
    ports: ["127.0.0.1:7812:7490"]
    volumes: *globex-volumes
    depends_on:
      globex-init: {condition: service_completed_successfully}
      globex-desk: {condition: service_started}

  invite:
    <<: *setup
    command: [sync, invite, globex, --pact=ticket, --socket=/mnt/acme/agent/admin.sock, --save=/var/lib/entente/invitation, --if-needed]
    volumes: ["globex:/var/lib/entente", "acme:/mnt/acme"]
    depends_on:
      acme: {condition: service_healthy}
      globex: {condition: service_healthy}

  accept:
    <<: *setup
    command: [sync, accept, --file=/var/lib/entente/config/agent.yaml, --code-file=/var/lib/entente/invitation, --yes, --if-needed]
    volumes: *globex-volumes
    depends_on:
      invite: {condition: service_completed_successfully}

  prometheus:
    <<: *restricted
    image: prom/prometheus:v3.5.0
    user: "65534:65534"
    restart: unless-stopped
    command: [--config.file=/etc/prometheus/prometheus.yaml, --storage.tsdb.path=/prometheus]
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - prometheus:/prometheus
      - ./prometheus.yaml:/etc/prometheus/prometheus.yaml:ro
      - ../prometheus:/etc/prometheus/rules:ro
    # With a dependent, "up" reports a failed pairing, and "up --wait" accepts that the setup exits.
    depends_on:
      accept: {condition: service_completed_successfully}

  grafana:
    <<: *restricted
    image: grafana/grafana:12.1.0
    user: "472:0"
    restart: unless-stopped
    environment: # no accounts: everybody who reaches the port may view the dashboards
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_AUTH_BASIC_ENABLED: "false"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: "true"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/agent.json
    ports: ["127.0.0.1:3000:3000"]
    tmpfs: [/tmp]
    volumes:
      - grafana:/var/lib/grafana
      - ./grafana/datasource.yaml:/etc/grafana/provisioning/datasources/entente.yaml:ro
      - ./grafana/dashboards.yaml:/etc/grafana/provisioning/dashboards/entente.yaml:ro
      - ../grafana:/etc/grafana/dashboards:ro
    depends_on:
      prometheus: {condition: service_started}

volumes:
  ca:
  hub1:
  hub2:
  hub3:
  acme:
  acme-tracker:
  globex:
  globex-desk:
  prometheus:
  grafana:
