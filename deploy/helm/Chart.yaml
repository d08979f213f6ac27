apiVersion: v2
name: hearsay
description: A geo-distributed, eventually consistent key-value store that speaks the protocols of Cloudflare Workers KV
type: application
version: 0.3.0-dev
appVersion: 0.3.0-dev
kubeVersion: ">=1.27.0-0"
