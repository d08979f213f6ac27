# golangci-lint v2, pinned in the Makefile. The tests in cmd/internal/lint check imports, purity and documents.
version: "2"

linters:
  default: none
  enable:
    - copyloopvar
    - depguard
    - errcheck
    - errorlint
    - forbidigo
    - gocritic
    - govet
    - ineffassign
    - lll
    - misspell
    - nolintlint
    - revive
    - staticcheck
    - unused
  settings:
    depguard:
      rules:
        tests:
          deny:
            - pkg: github.com/stretchr/testify
              desc: tests compare and explain with the standard library
            - pkg: github.com/onsi
              desc: tests compare and explain with the standard library
            - pkg: gotest.tools
              desc: tests compare and explain with the standard library
        errors:
          deny:
            - pkg: github.com/pkg/errors
              desc: use errors and fmt.Errorf with %w
    errcheck:
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (net.Conn).SetDeadline # of a closed connection: its next use fails
        - (net/http.ResponseWriter).Write # to a client that went away
        - (*bufio.Writer).Write # Flush returns the first failure
        - (*bufio.Writer).WriteByte
        - (*bufio.Writer).WriteString
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Sleep$
          msg: wait for what is to happen (a channel, a deadline), or use synctest.Sleep in a bubble
        - pattern: ^synctest\.Test$
          msg: use bubble.Test, which lets HTTP servers finish
        - pattern: ^os\.Chdir$
          msg: use t.Chdir in a test; the test cache misses a change of directory in TestMain
        - pattern: ^testing\.Short$
          msg: use testenv.LongOnly or testenv.Long, so that a plain 'go test' stays quick
    gocritic:
      disabled-checks:
        - appendAssign
        - exitAfterDefer
        - ifElseChain
        - singleCaseSwitch
    lll:
      line-length: 100
      tab-width: 4
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: exported
        - name: package-comments
        - name: receiver-naming
        - name: unexported-return
        - name: var-naming
    staticcheck:
      # revive checks comments and names. The numbers of net/http are well known. Quick fixes are a
      # matter of taste.
      checks: [all, -ST1000, -ST1003, -ST1013, -QF1001, -QF1002, -QF1003, -QF1008]
  exclusions:
    presets: [std-error-handling] # Close, Flush, os.Remove, os.Setenv, Print
    rules:
      # The width applies to the prose of comments, and not to code, indented blocks or the output of examples.
      - linters: [lll]
        source: '^\s*([^/\s]|/[^/]|//\t)'
      - linters: [lll]
        path: sim/consistency/example_test\.go
      # The model shows results and errors side by side.
      - linters: [errorlint]
        path: store/storetest/
      # The name of an event explains itself, and GossipMessage only marks the messages.
      - linters: [revive]
        text: exported method .*\.(EventName|GossipMessage) should have comment

formatters:
  enable: [gofmt]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
