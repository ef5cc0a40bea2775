# It scrapes each pod at its own address, which it takes from a headless Service.
global: {scrape_interval: 3s}
scrape_configs:
  - job_name: plain
    dns_sd_configs:
      - names: [_web._tcp.alerts-pods.watch.svc.cluster.local, _reloader._tcp.alerts-pods.watch.svc.cluster.local,
          _reloader._tcp.collector-pods.watch.svc.cluster.local, _metrics._tcp.machine.watch.svc.cluster.local]
        refresh_interval: 3s
  - job_name: tls
    scheme: https
    tls_config: {insecure_skip_verify: true}
    dns_sd_configs:
      - names: [_main._tcp.exporter.watch.svc.cluster.local, _self._tcp.exporter.watch.svc.cluster.local]
        refresh_interval: 3s
