# Publishes the course on GitHub Pages, together with the lessons in deploy/course.
# docs/teaching.md has the steps.
name: Publish the course

on: workflow_dispatch

permissions: {}

concurrency: pages # a later run waits, so that it cannot be overtaken by an earlier one

jobs:
  site:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
      - run: make build
      - name: Check the lessons, and write the site
        shell: bash
        # Every other file counts as a lesson, so that one with a wrong extension is not left out.
        run: |
          shopt -s extglob nullglob
          bin/hearsay sim lesson build --course --out out/site deploy/course/!(README.md)
      - uses: actions/upload-pages-artifact@v5
        with:
          path: out/site

  publish:
    needs: site
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      id-token: write
      pages: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - id: pages
        uses: actions/deploy-pages@v5
