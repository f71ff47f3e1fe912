# Linters by explicit list: an upgrade of golangci-lint adds none by itself.
# What is about this project's own rules (imports, purity) is a test:
# bench/checks/tidy.
version: "2"
run:
  timeout: 10m
  build-tags: [integration, system, long]
linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - durationcheck
    - errcheck
    - errorlint
    - govet
    - ineffassign
    - misspell
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unused
    - wastedassign
  settings:
    errcheck:
      # Closing what was only read, and writing to a terminal, cannot be mended.
      exclude-functions:
        - (io.Closer).Close
        - (*os.File).Close
        - (net.Conn).Close
        - (net.Listener).Close
        - (*net/http.Server).Close
        - (*google.golang.org/grpc.ClientConn).Close
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        # They return their argument for the caller's convenience.
        - (*github.com/entente-sync/entente/hub/replica/failstop.Latch).Trip
        - github.com/entente-sync/entente/connectors/conformance.wantClass
    govet:
      enable-all: true
      disable:
        - fieldalignment # order of fields is for readers
        - shadow # err in an inner scope is idiom
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: bare-return
        - name: context-as-argument
        - name: dot-imports
        - name: early-return
        - name: error-naming
        - name: error-return
        - name: errorf
        - name: exported
          arguments: ["disableChecksOnConstants", "disableStutteringCheck", "disableChecksOnMethods"]
        - name: increment-decrement
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: unreachable-code
        - name: var-declaration
    staticcheck:
      checks: ["all", "-ST1000", "-ST1003", "-ST1020", "-ST1021", "-ST1022", "-QF*"]
  exclusions:
    generated: strict
    presets:
      - std-error-handling
    rules:
      - path: _test\.go
        linters: [bodyclose, errorlint, misspell]
formatters:
  enable:
    - gofumpt
  exclusions:
    generated: strict
