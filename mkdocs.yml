# The documentation site. make docs builds it into site/, and make docs-serve shows it while you edit.
site_name: Entente
site_description: Open source, self-hosted two-way sync for Jira, ServiceNow, Zendesk, Salesforce, GitHub and Azure DevOps
repo_url: https://github.com/entente-sync/entente
repo_name: entente-sync/entente
edit_uri: edit/main/docs/
copyright: Licensed under Apache-2.0

# Every warning fails the build. Do not pass --quiet: it hides the warnings, and the build then passes.
strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

hooks:
  - docs/theme/hooks.py
exclude_docs: |
  /docs.go
  /theme/*
  !/theme/extra.css

theme:
  name: material
  font: false # the reader's own fonts, instead of a request to Google
  logo: images/logo.svg
  favicon: images/logo.svg
  features:
    - content.action.edit
    - content.code.copy
    - navigation.footer
    - navigation.indexes
    - navigation.tabs
    - navigation.sections
    - navigation.top
    - search.highlight
    - search.suggest
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: indigo
      toggle: {icon: material/weather-night, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: indigo
      toggle: {icon: material/weather-sunny, name: Switch to light mode}
extra_css:
  - theme/extra.css

plugins:
  - search

markdown_extensions:
  - sane_lists
  - tables
  - toc:
      permalink: true
      toc_depth: 3
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # the same anchors as GitHub
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format

nav:
  - Home: index.md
  - Quick start: quickstart.md
  - Jobs:
      - jobs/escalate.md
      - jobs/partner.md
      - jobs/trackers.md
      - jobs/upstream.md
      - jobs/sales.md
      - jobs/store.md
      - jobs/calendars.md
      - jobs/databases.md
      - jobs/chat.md
      - jobs/crm-tables.md
  - Manual:
      - manual/01-start.md
      - manual/02-prepare-systems.md
      - manual/03-first-sync.md
      - manual/04-partner.md
      - manual/05-databases.md
      - manual/06-existing-records.md
      - manual/07-change-a-sync.md
      - manual/08-statuses.md
      - manual/09-comments-and-files.md
      - manual/10-rules.md
      - manual/11-test-to-production.md
      - manual/12-inbox.md
      - manual/13-conflicts.md
      - manual/14-verify.md
      - manual/15-notifications-and-webhooks.md
      - manual/16-gdpr.md
      - manual/17-back-up.md
      - manual/18-ticket-users.md
      - manual/19-assistant.md
      - manual/20-configuration-files.md
      - limitations.md
  - Systems:
      - connectors/README.md
      - Add a system: connectors/profiles.md
      - Asana: connectors/asana.md
      - Azure DevOps: connectors/azuredevops.md
      - CalDAV: connectors/caldav.md
      - CSV files: connectors/csv.md
      - External program: connectors/external.md
      - Freshdesk: connectors/freshdesk.md
      - Freshservice: connectors/freshservice.md
      - Gitea: connectors/gitea.md
      - GitHub: connectors/github.md
      - GitLab: connectors/gitlab.md
      - HubSpot: connectors/hubspot.md
      - Jira: connectors/jira.md
      - Jira Service Management: connectors/jsm.md
      - Linear: connectors/linear.md
      - Mailchimp: connectors/mailchimp.md
      - Any JSON API: connectors/rest.md
      - MySQL and MariaDB: connectors/mysql.md
      - PostgreSQL: connectors/postgres.md
      - Redmine: connectors/redmine.md
      - Request Tracker: connectors/rt.md
      - Salesforce: connectors/salesforce.md
      - ServiceDesk Plus: connectors/servicedeskplus.md
      - ServiceNow: connectors/servicenow.md
      - Shopify: connectors/shopify.md
      - Slack: connectors/slack.md
      - Stripe: connectors/stripe.md
      - SQLite: connectors/sqlite.md
      - Webhook: connectors/webhook.md
      - WooCommerce: connectors/woocommerce.md
      - Zammad: connectors/zammad.md
      - Zendesk: connectors/zendesk.md
  - Operate:
      - operate/install.md
      - operate/hub.md
      - operate/agent.md
      - operate/kubernetes.md
      - operate/backup.md
      - operate/upgrade.md
      - operate/monitoring.md
      - operate/repair.md
      - security.md
      - compatibility.md
      - performance.md
  - Develop:
      - architecture.md
      - develop/sync-rules.md
      - develop/write-a-connector.md
      - develop/testing.md
      - develop/benchmarks.md
      - develop/documentation.md
      - develop/formats.md
      - dependencies.md
      - develop/release.md
  - Reference:
      - reference/behavior.md
      - Commands: reference/cli.md
      - Command-line conventions: reference/command-line.md
      - Configuration files: reference/configuration.md
      - Connector settings: reference/connectors.md
      - Profiles: reference/profiles.md
      - Metrics: reference/metrics.md
      - Error codes: reference/errors.md
      - glossary.md
