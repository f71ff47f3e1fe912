# The deb and rpm packages. make release runs nfpm with this file, and sets the variables.
name: entente
arch: ${ARCH}
version: ${VERSION}
section: net
maintainer: The Entente authors
homepage: https://github.com/entente-sync/entente
license: Apache-2.0
description: |-
  Two-way sync for business systems across companies
  Entente syncs tickets and other records between the systems of different
  companies. This package has the agent, the hub and the command line.
overrides:
  deb:
    depends: [ca-certificates, passwd]
  rpm:
    depends: [ca-certificates, /usr/sbin/useradd]
rpm:
  buildhost: reproducible # the default is the name of the machine
scripts:
  postinstall: deploy/packages/postinstall.sh
  preremove: deploy/packages/preremove.sh
  postremove: deploy/packages/postremove.sh

# Each mode is given, so that the packages do not depend on the umask.
contents:
  - src: ${STAGE}/entente
    dst: /usr/bin/entente
    expand: true
    file_info: {mode: 0755}
  - src: ${STAGE}/man/man1/*
    dst: /usr/share/man/man1/
    expand: true
    file_info: {mode: 0644}
  - src: ${STAGE}/completions/entente.bash
    dst: /usr/share/bash-completion/completions/entente
    expand: true
    file_info: {mode: 0644}
  - src: ${STAGE}/completions/entente.fish
    dst: /usr/share/fish/vendor_completions.d/entente.fish
    expand: true
    file_info: {mode: 0644}
  - src: ${STAGE}/completions/_entente
    dst: /usr/share/zsh/vendor-completions/_entente
    expand: true
    packager: deb
    file_info: {mode: 0644}
  - src: ${STAGE}/completions/_entente
    dst: /usr/share/zsh/site-functions/_entente
    expand: true
    packager: rpm
    file_info: {mode: 0644}
  - src: LICENSE
    dst: /usr/share/doc/entente/copyright
    packager: deb
    file_info: {mode: 0644}
  - src: LICENSE
    dst: /usr/share/doc/entente/LICENSE
    packager: rpm
    file_info: {mode: 0644}
  - src: ${STAGE}/THIRD_PARTY_NOTICES
    dst: /usr/share/doc/entente/THIRD_PARTY_NOTICES
    expand: true
    file_info: {mode: 0644}
  - src: ${STAGE}/prometheus/*
    dst: /usr/share/entente/prometheus/
    expand: true
    file_info: {mode: 0644}
  - src: ${STAGE}/grafana/*
    dst: /usr/share/entente/grafana/
    expand: true
    file_info: {mode: 0644}
  - src: deploy/systemd/*.service
    dst: /usr/lib/systemd/system/
    file_info: {mode: 0644}
  - src: deploy/systemd/entente.sysusers
    dst: /usr/lib/sysusers.d/entente.conf
    file_info: {mode: 0644}
  - dst: /usr/share/doc/entente
    type: dir
    file_info: {mode: 0755}
  - dst: /usr/share/entente
    type: dir
    file_info: {mode: 0755}
  - dst: /usr/share/entente/grafana
    type: dir
    file_info: {mode: 0755}
  - dst: /usr/share/entente/prometheus
    type: dir
    file_info: {mode: 0755}
