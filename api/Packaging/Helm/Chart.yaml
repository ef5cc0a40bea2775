apiVersion: v2
name: praetor
description: Servers, DNS, catalog sync and mesh of Praetor, which takes the place of HashiCorp Consul
type: application
version: 0.7.0
appVersion: 0.7.0
# The first release in which a hook can sleep by default.
kubeVersion: ">=1.30.0-0"
