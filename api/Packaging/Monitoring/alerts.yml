# Alert rules for Prometheus (api/Guides/monitoring.md). They expect one job for each datacenter, whose name begins with "praetor" or
# "consul". The rules about services expect another, whose name begins with "service-health" (api/Guides/alerts.md).
#
# A counter with labels appears with its first count, and goes when it has been idle for prometheus_retention_time. increase() would miss
# that, so the rules for single events compare with the value of ten minutes ago, or with 0.
groups:
  - name: praetor-services
    rules:
      # All servers report the same. While none answers, as during an election, the last values stay, so no alert begins or ends by that.
      - record: job_service_status:instances:max
        expr: |
          max by (job, service, status) (consul_service_instances)
            or (job_service_status:instances:max and on (job) max by (job) (up) == 0)

      # The instances with which DNS answers.
      - record: job_service:serving:sum
        expr: sum by (job, service) (job_service_status:instances:max{status=~"passing|warning"})

      # The last values count for a while, so a dead service that is deregistered is not resolved before PraetorServiceVanished fires.
      - alert: PraetorServiceDown
        expr: |
          last_over_time(job_service:serving:sum[5m]) == 0
            and on (job, service) last_over_time(job_service_status:instances:max{status="critical"}[5m]) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.service }} has no healthy instance.
          remedy: >-
            "praetor health service {{ $labels.service }}" shows the failing checks. If several services are down, "praetor health" lists
            the likely cause first.

      # The usual number is the median of an hour, so a deploy that runs two versions for a while does not raise it.
      - alert: PraetorServiceLostHalf
        expr: |
          job_service:serving:sum > 0 and on (job, service) (
            job_service:serving:sum <= on (job, service) job_service_status:instances:max{status="critical"}
            or 2 * sum by (job, service) (job_service_status:instances:max{status!="critical"})
              <= quantile_over_time(0.5, job_service:serving:sum[1h]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.service }} has lost half of its instances, or more. Still serving: {{ $value }}.
          remedy: >-
            "praetor health service {{ $labels.service }}" shows those that fail. If it was scaled down, this ends within half an hour.

      # The last line keeps it quiet if no service at all is known, as when the token has lost its rights.
      - alert: PraetorServiceVanished
        expr: |
          (last_over_time(job_service:serving:sum[1h]) unless job_service:serving:sum)
            and on (job) job_service:serving:sum
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.service }} has no registered instance any more.
          remedy: >-
            Start it, or the agents of its hosts. If it was removed on purpose, silence this alert, which ends after an hour.

      - alert: PraetorServiceHealthUnknown
        expr: max by (job) (up{job=~"service-health.*"}) unless on (job) consul_service_instances
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.job }} learns nothing about services, so no alert can tell that one goes down.
          remedy: >-
            The page of targets in Prometheus has the error; servers answer only with a leader. If there is no error, give the token
            service:read and node:read.

  - name: praetor-quorum
    rules:
      - alert: PraetorNoLeader
        expr: max by (job) (consul_server_isLeader) == 0 unless max by (job) (consul_server_hasLeader) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.job }} has no leader. Writes fail, and only stale reads are answered.
          remedy: >-
            Start the missing servers; the log of a running one names them ("no leader for"). If all run, check port 8300 between them. If
            a majority is gone for good, follow runbooks/lost-majority.md.

      - alert: PraetorNoFailureTolerance
        expr: consul_autopilot_failure_tolerance == 0 and on (job, instance) consul_raft_peers > 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.job }} loses its quorum if one more server fails.
          remedy: >-
            Restart no healthy server. Find the unhealthy one with "praetor operator autopilot state", and start or replace it.

      - alert: PraetorServerUnhealthy
        expr: consul_autopilot_healthy == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            A server of {{ $labels.job }} is down, does not keep up with the log, cannot write snapshots, or is set aside.
          remedy: >-
            "praetor doctor" names it and the cause. Start it, or check its disk and network.

      - alert: PraetorStateDiffers
        expr: consul_state_differs > 0
        labels: {severity: critical}
        annotations:
          summary: >-
            The table {{ $labels.table }} of {{ $labels.instance }} differs from that of other servers.
          remedy: >-
            "praetor doctor" tells which server is wrong. Follow runbooks/differing-state.md.

      - alert: PraetorStateNotCompared
        expr: consul_state_unproven_age > 3 * 3600
        labels: {severity: warning}
        annotations:
          summary: >-
            The state of {{ $labels.instance }} has not been found equal to the others for {{ $value | humanizeDuration }}.
          remedy: >-
            A comparison needs a leader, and a majority of servers. "praetor doctor" starts one.

      - alert: PraetorLeaderChanges
        expr: sum by (job) (increase(consul_raft_state_leader[15m])) > 3.5
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.job }} keeps electing new leaders.
          remedy: >-
            Unless servers are being restarted, look for slow fsyncs, a lack of CPU and lost packets on them. Raising
            performance.raft_multiplier makes them more patient.

      - alert: PraetorSlowCommits
        expr: consul_raft_commitTime{quantile="0.9"} > 250
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            One write in ten takes more than {{ $value | humanize }} ms on {{ $labels.instance }}.
          remedy: >-
            If fsyncs are slow too, it is the disk. Otherwise check the network between the servers, and find the busiest client with
            "praetor top".

      - alert: PraetorSlowSyncs
        expr: consul_raft_leader_dispatchLog{quantile="0.9"} > 100
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            One fsync in ten takes more than {{ $value | humanize }} ms on {{ $labels.instance }}.
          remedy: >-
            Stop whatever else uses the disk of data_dir, or move to a faster one. If this server leads, "praetor operator raft
            transfer-leader" helps at once.

  - name: praetor-agents
    rules:
      - alert: PraetorAgentDown
        expr: up{job=~"(praetor|consul).*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            Prometheus cannot read {{ $labels.instance }}.
          remedy: >-
            The page of targets in Prometheus has the error. With 403, give its token agent:read. Otherwise run "systemctl status consul"
            there.

      - alert: PraetorAllAgentsDown
        expr: max by (job) (up{job=~"(praetor|consul).*"}) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            Prometheus can read no agent of {{ $labels.job }}, so no other alert can fire.
          remedy: >-
            Run "praetor doctor" on a server. If the cluster is well, check the token and the network of Prometheus.

      - alert: PraetorMetricsMissing
        expr: up{job=~"(praetor|consul).*"} == 1 unless on (job, instance) consul_version
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} answers without the metrics that these rules need.
          remedy: >-
            Set telemetry { prometheus_retention_time = "60s", disable_hostname = true }, leave metrics_prefix unset, and restart the
            agent.

      - alert: PraetorMembersFailed
        expr: max by (job) (consul_memberlist_node_instances{network="lan", node_state="failed"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            Failed members in {{ $labels.job }}: {{ $value }}.
          remedy: >-
            List them with "praetor members -status=failed". Start them, or open port 8301 for TCP and UDP. Remove one that is gone for
            good with "praetor force-leave NAME".

      - alert: PraetorClockSkew
        expr: |
          abs(process_time_seconds{job=~"(praetor|consul).*"} - timestamp(process_time_seconds))
            > on (job, instance) 2 + scrape_duration_seconds
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The clock of {{ $labels.instance }} differs from that of Prometheus by {{ $value | humanizeDuration }}.
          remedy: >-
            Run NTP on both. With a skew of a minute, new certificates are refused as not yet valid.

      - alert: PraetorWritesRefused
        expr: |
          max_over_time(consul_state_write_refused[10m])
            > (consul_state_write_refused offset 10m or 0 * max_over_time(consul_state_write_refused[10m]))
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} refuses writes that add state, at the limit {{ $labels.limit }}.
          remedy: >-
            The log has the figures ("refusing writes that add state"). Delete data in parts, or raise the limit. For memory_percent,
            restart one server after the other with more memory.

      - alert: PraetorConnectionsRefused
        expr: increase(consul_connections_refused[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} closes new connections, because it has few file handles left.
          remedy: >-
            Find the client that holds them with "ss -tnp", or raise LimitNOFILE of the unit and restart the agent.

      - alert: PraetorRequestsRefused
        expr: |
          sum by (job, instance) (rate(consul_fairness_refused[5m])) > 0
            or sum by (job, instance) (rate(consul_rpc_rate_limit_exceeded[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            Clients of {{ $labels.instance }} keep exceeding their share or a rate limit.
          remedy: >-
            Find the client with "praetor top" and slow it down, or raise limits.request_limits.

      - alert: PraetorBackgroundFailure
        expr: |
          max_over_time(consul_background_failed[10m])
            > (consul_background_failed offset 10m or 0 * max_over_time(consul_background_failed[10m]))
        labels: {severity: warning}
        annotations:
          summary: >-
            The background task "{{ $labels.duty }}" has failed on {{ $labels.instance }}, and was started again.
          remedy: >-
            Read the [ERROR] line in its log. If the failure repeats, restart the agent and report that line.

      - alert: PraetorDutyFails
        expr: consul_background_failing > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            Work of {{ $labels.instance }} keeps failing, such as the reload of its files, a watch or replication.
          remedy: >-
            "praetor doctor" at that agent names it and its cause. After a failed reload, do not restart the agent: it would not start.

  - name: praetor-certificates
    rules:
      - alert: PraetorCertificateEndsSoon
        expr: consul_agent_tls_file_expiry < 30 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The TLS {{ $labels.kind }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.
          remedy: >-
            Its log names the file. Replace it and run "praetor reload". All agents must trust a new CA before any shows a certificate of
            it.

      - alert: PraetorCertificateEnds
        expr: consul_agent_tls_file_expiry < 7 * 86400
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            The TLS {{ $labels.kind }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. Then its connections fail.
          remedy: >-
            Its log names the file. Replace it today ("praetor tls cert renew" for a cluster from init), and run "praetor reload".

      - alert: PraetorCertificateNotRenewed
        expr: consul_agent_tls_cert_expiry < 3 * 3600 unless on (job, instance) consul_agent_tls_file_expiry < 3 * 3600
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            The certificate that {{ $labels.instance }} got from the servers expires in {{ $value | humanizeDuration }}.
          remedy: >-
            Its log says why the renewal fails. Check its agent token, and that it reaches a server on port 8300.

      - alert: PraetorMeshRootEndsSoon
        expr: min by (job) (consul_mesh_active_root_ca_expiry) < 30 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The root certificate of the mesh of {{ $labels.job }} expires in {{ $value | humanizeDuration }}.
          remedy: >-
            Rotate it: give "praetor connect ca set-config" a new key or root. Services follow without a restart.

      - alert: PraetorMeshSignerEnds
        expr: min by (job) (consul_mesh_active_signing_ca_expiry) < 3 * 86400
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            The certificate that signs for the mesh of {{ $labels.job }} expires in {{ $value | humanizeDuration }}.
          remedy: >-
            The log of the leader says why it is not renewed. Check the route to Vault or to the primary datacenter. If the root itself
            signs, rotate it.

      - alert: PraetorMeshCertificateNotRenewed
        expr: consul_leaf_certs_cert_renewal_failure == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} cannot renew the certificate of the service {{ $labels.service }}.
          remedy: >-
            Its log has the reason. The token of the service needs service:write, and the cluster a leader.

  - name: praetor-backups
    rules:
      - alert: PraetorBackupOverdue
        expr: min by (job) (consul_backup_age) > 2 * max by (job) (consul_backup_interval) + 60
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            The last good backup of {{ $labels.job }} is {{ $value | humanizeDuration }} old.
          remedy: >-
            Take one now with "praetor snapshot save FILE". "praetor doctor" names the cause; mostly the directory is full or not mounted.

      - alert: PraetorBackupFailed
        expr: increase(consul_backup_failed[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: >-
            A backup has failed on {{ $labels.instance }}. The earlier ones are kept.
          remedy: >-
            "praetor doctor" and the log name the cause. Check the space and the owner of the directory.

  - name: praetor-mesh
    rules:
      - alert: PraetorMeshConnectionsFail
        expr: sum by (job, consul_source_service, envoy_cluster_name) (rate(consul_envoy_cluster_upstream_cx_connect_fail[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.consul_source_service }} cannot connect to {{ $labels.envoy_cluster_name }}.
          remedy: >-
            Run "praetor connect explain -probe SOURCE DESTINATION". For local_app, the service behind the proxy does not listen.

      - alert: PraetorMeshRequestsFail
        expr: |
          sum by (job, consul_source_service, envoy_cluster_name)
            (rate(consul_envoy_cluster_upstream_rq_xx{envoy_response_code_class="5"}[5m]))
            / sum by (job, consul_source_service, envoy_cluster_name) (rate(consul_envoy_cluster_upstream_rq_xx[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value | humanizePercentage }} of the requests from {{ $labels.consul_source_service }} to {{ $labels.envoy_cluster_name }}
            end with 5xx.
          remedy: >-
            Run "praetor health service DESTINATION", and read the log of that service.

  - name: praetor-kubernetes
    rules:
      - alert: PraetorKubernetesDutyFails
        expr: consul_kubernetes_duty_failing == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            The duty {{ $labels.duty }} of {{ $labels.instance }} fails. While it is the sync, dead pods go on passing.
          remedy: >-
            "praetor doctor" and the log name the cause. Mostly a right is missing, or the API of Kubernetes does not answer.

      - alert: PraetorKubernetesSyncProblems
        expr: consul_kubernetes_sync_problems > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The sync of {{ $labels.instance }} cannot write some Services or pods as they ask.
          remedy: >-
            "praetor doctor" names them. Correct their annotations, or the rights of the sync.
