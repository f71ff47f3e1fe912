name: Bug report
description: Something fails, or a system answers in a way that Entente does not expect.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        **Issues are public.** Do not paste or attach passwords, tokens, invitation codes, a recovery file, a backup, a data
        directory or your customers' data. If you have, replace the secret: deleting the issue is not enough.

        Report a vulnerability privately, as [SECURITY.md](https://github.com/entente-sync/entente/blob/main/SECURITY.md) describes.

        Only the first two answers are required. Most connectors were tested against simulators, so with the others we can repair one
        without access to your system. [Report a problem](https://github.com/entente-sync/entente/blob/main/docs/operate/repair.md)
        explains each step. Run the commands in Entente's directory.
  - type: textarea
    id: what-happened
    attributes:
      label: What happened?
      description: What did you do, what did you expect, and what did you see instead?
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `entente version`.
    validations:
      required: true
  - type: textarea
    id: error
    attributes:
      label: Error
      description: >-
        The whole message from the console, `entente status` or `entente inbox`. It may quote a record, so read it first.
      render: text
  - type: input
    id: system
    attributes:
      label: Systems
      description: The products, their editions and versions, and any plugin or proxy in between.
      placeholder: Jira Data Center 10.3, Zendesk
  - type: textarea
    id: certify
    attributes:
      label: Output of certify
      description: >-
        If a connector is involved, create an empty project, queue or table named `entente-certify` (or with the key `ENTCERT`), and run
        `entente connector certify CONNECTION:SCOPE --record-http recording`, for example with `jira:ENTCERT`. It creates, edits and
        deletes about 100 records there; `--dry-run` shows the plan. The output may name your host and account, which you can replace.
      render: text
  - type: textarea
    id: files
    attributes:
      label: Scrubbed recording and debug bundle
      description: >-
        If a system's response is involved, repeat the problem under `entente up --record-http recording` or
        `entente agent run --record-http recording`. Entente replaces secrets, hosts, names and text before it writes the directory
        `recording`. Search its files for your company's name, and drop them here as a ZIP file, with the archive from
        `entente debug bundle`. Databases and CSV files cannot be recorded; give the table's definition instead.
  - type: checkboxes
    id: consent
    attributes:
      label: Before you submit
      options:
        - label: I have read what I pasted and attached, and it has no secrets or personal data.
          required: true
        - label: The recording may be added to the repository as a test, under the repository's license.
