name: Set up a runner
description: Installs Go and Node.js, and adapts Ubuntu to the tests. The Makefile installs the other programs.
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v7
      with:
        go-version: "1.27"
        check-latest: true # the newest patch, even if the runner has an older one
    - uses: actions/setup-node@v7
      with:
        node-version: 26
    - name: Let tests create network namespaces without root
      run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      shell: bash
    - name: Keep the Prometheus package from taking port 9090
      run: sudo systemctl mask prometheus.service
      shell: bash
