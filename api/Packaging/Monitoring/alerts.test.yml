# For "promtool test rules". In each case all is well for 20 minutes, and then the fault begins.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: PraetorServiceDown
    interval: 1m
    input_series:
      - series: up{job="service-health", instance="s1"}
        values: 1x60
      - series: consul_service_instances{job="service-health", instance="s1", service="web", status="passing"}
        values: 2x19 0x40
      - series: consul_service_instances{job="service-health", instance="s1", service="web", status="critical"}
        values: 0x19 2x40
      # Neither maintenance nor a warning is an outage.
      - series: consul_service_instances{job="service-health", instance="s1", service="db", status="passing"}
        values: 2x19 0x40
      - series: consul_service_instances{job="service-health", instance="s1", service="db", status="critical"}
        values: 0+0x60
      - series: consul_service_instances{job="service-health", instance="s1", service="db", status="maintenance"}
        values: 0x19 2x40
      - series: consul_service_instances{job="service-health", instance="s1", service="api", status="passing"}
        values: 2x19 0x40
      - series: consul_service_instances{job="service-health", instance="s1", service="api", status="warning"}
        values: 0x19 2x40
      - series: consul_service_instances{job="service-health", instance="s1", service="api", status="critical"}
        values: 0+0x60
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname=~".+"})', exp_samples: []}
      - eval_time: 21m
        expr: count(ALERTS{alertname="PraetorServiceDown", service="web", alertstate="firing"})
        exp_samples: [{value: 1}]
      - {eval_time: 40m, expr: 'count(ALERTS{alertname=~".+"})', exp_samples: [{value: 1}]}

  - name: PraetorServiceLostHalf
    interval: 1m
    input_series:
      - series: up{job="service-health", instance="s1"}
        values: 1x60
      - series: consul_service_instances{job="service-health", instance="s1", service="failing", status="passing"}
        values: 4x19 2x40
      - series: consul_service_instances{job="service-health", instance="s1", service="failing", status="critical"}
        values: 0x19 2x40
      - series: consul_service_instances{job="service-health", instance="s1", service="missing", status="passing"}
        values: 4x19 2x40
      # One of three, maintenance, and a deploy that has doubled the instances do not count.
      - series: consul_service_instances{job="service-health", instance="s1", service="third", status="passing"}
        values: 3x19 2x40
      - series: consul_service_instances{job="service-health", instance="s1", service="third", status="critical"}
        values: 0x19 1x40
      - series: consul_service_instances{job="service-health", instance="s1", service="drained", status="passing"}
        values: 4x19 2x40
      - series: consul_service_instances{job="service-health", instance="s1", service="drained", status="maintenance"}
        values: 0x19 2x40
      - series: consul_service_instances{job="service-health", instance="s1", service="deployed", status="passing"}
        values: 2x14 4x4 2x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname=~".+"})', exp_samples: []}
      - eval_time: 26m
        expr: count(ALERTS{alertname="PraetorServiceLostHalf", service="failing", alertstate="firing"})
        exp_samples: [{value: 1}]
      - eval_time: 26m
        expr: count(ALERTS{alertname="PraetorServiceLostHalf", service="missing", alertstate="firing"})
        exp_samples: [{value: 1}]
      - {eval_time: 26m, expr: 'count(ALERTS{alertname=~".+"})', exp_samples: [{value: 2}]}
      - {eval_time: 60m, expr: 'count(ALERTS{alertname=~".+"})', exp_samples: [{value: 1}]}

  - name: PraetorServiceVanished
    interval: 1m
    input_series:
      - series: up{job="service-health", instance="s1"}
        values: 1x90
      - series: consul_service_instances{job="service-health", instance="s1", service="web", status="passing"}
        values: 2x19 stale
      - series: consul_service_instances{job="service-health", instance="s1", service="consul", status="passing"}
        values: 3x90
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname=~".*Vanished"})', exp_samples: []}
      - eval_time: 23m
        expr: count(ALERTS{alertname="PraetorServiceVanished", service="web", alertstate="firing"})
        exp_samples: [{value: 1}]
      - {eval_time: 85m, expr: 'count(ALERTS{alertname="PraetorServiceVanished"})', exp_samples: []}

  - name: A dead service that is deregistered always has an alert
    interval: 1m
    input_series:
      - series: up{job="service-health", instance="s1"}
        values: 1x90
      - series: consul_service_instances{job="service-health", instance="s1", service="consul", status="passing"}
        values: 3x90
      - series: consul_service_instances{job="service-health", instance="s1", service="web", status="passing"}
        values: 0x19 stale
      - series: consul_service_instances{job="service-health", instance="s1", service="web", status="critical"}
        values: 1x19 stale
    promql_expr_test:
      - {eval_time: 20m, expr: 'max(ALERTS{service="web", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 21m, expr: 'max(ALERTS{service="web", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 22m, expr: 'max(ALERTS{service="web", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 30m, expr: 'max(ALERTS{service="web", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: A token that loses its rights raises one alert
    interval: 1m
    input_series:
      - series: up{job="service-health", instance="s1"}
        values: 1x90
      - series: consul_service_instances{job="service-health", instance="s1", service="consul", status="passing"}
        values: 3x19 stale
      - series: consul_service_instances{job="service-health", instance="s1", service="web", status="passing"}
        values: 2x19 stale
    promql_expr_test:
      - {eval_time: 30m, expr: 'count(ALERTS)', exp_samples: [{value: 1}]}

  - name: PraetorServiceHealthUnknown
    interval: 1m
    input_series:
      - series: up{job="service-health", instance="s1"}
        values: 1x19 0x40
      - series: consul_service_instances{job="service-health", instance="s1", service="web", status="passing"}
        values: 2x19 stale
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname=~".+"})', exp_samples: []}
      - {eval_time: 23m, expr: 'count(ALERTS{alertname="PraetorServiceHealthUnknown", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname=~".+"})', exp_samples: [{value: 1}]}

  - name: A time without a leader neither fires nor clears an alert about a service
    interval: 1m
    input_series:
      - series: up{job="service-health", instance="s1"}
        values: 1x19 0x40
      - series: up{job="service-health", instance="s2"}
        values: 1x19 0 0 1x38
      - series: consul_service_instances{job="service-health", instance="s1", service="down", status="passing"}
        values: 0x19 stale
      - series: consul_service_instances{job="service-health", instance="s1", service="down", status="critical"}
        values: 1x19 stale
      - series: consul_service_instances{job="service-health", instance="s2", service="down", status="passing"}
        values: 0x19 stale _ 0x38
      - series: consul_service_instances{job="service-health", instance="s2", service="down", status="critical"}
        values: 1x19 stale _ 1x38
      - series: consul_service_instances{job="service-health", instance="s1", service="well", status="passing"}
        values: 2x19 stale
      - series: consul_service_instances{job="service-health", instance="s2", service="well", status="passing"}
        values: 2x19 stale _ 2x38
      - series: consul_service_instances{job="service-health", instance="s1", service="gone", status="passing"}
        values: 1x9 stale
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertstate="firing"})', exp_samples: [{value: 2}]}
      - {eval_time: 20m, expr: 'count(ALERTS{alertstate="firing"})', exp_samples: [{value: 2}]}
      - {eval_time: 21m, expr: 'count(ALERTS{alertstate="firing"})', exp_samples: [{value: 2}]}
      - {eval_time: 22m, expr: 'count(ALERTS{alertstate="firing"})', exp_samples: [{value: 2}]}
      - {eval_time: 21m, expr: 'count(ALERTS{service="well"})', exp_samples: []}
      - {eval_time: 22m, expr: 'count(ALERTS{alertname=~".+"})', exp_samples: [{value: 2}]}

  - name: PraetorNoLeader
    interval: 1m
    input_series:
      - series: consul_server_isLeader{job="praetor", instance="s1"}
        values: 1x19 0x40
      - series: consul_server_hasLeader{job="praetor", instance="s1"}
        values: 1x19 0x40
      # Only a follower of this job is scraped.
      - series: consul_server_isLeader{job="praetor-dc2", instance="s1"}
        values: 0+0x60
      - series: consul_server_hasLeader{job="praetor-dc2", instance="s1"}
        values: 1x60
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorNoLeader"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorNoLeader", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorNoFailureTolerance
    interval: 1m
    input_series:
      - series: consul_autopilot_failure_tolerance{job="praetor", instance="s1"}
        values: 1x19 0x40
      - series: consul_raft_peers{job="praetor", instance="s1"}
        values: 3x60
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorNoFailureTolerance"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorNoFailureTolerance", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorServerUnhealthy
    interval: 1m
    input_series:
      - series: consul_autopilot_healthy{job="praetor", instance="s1"}
        values: 1x19 0x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorServerUnhealthy"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorServerUnhealthy", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorLeaderChanges
    interval: 1m
    input_series:
      - series: consul_raft_state_leader{job="praetor", instance="s1"}
        values: 1x19 1+1x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorLeaderChanges"})', exp_samples: []}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="PraetorLeaderChanges", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorSlowCommits
    interval: 1m
    input_series:
      - series: consul_raft_commitTime{job="praetor", instance="s1", quantile="0.9"}
        values: 5x19 400x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorSlowCommits"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorSlowCommits", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorSlowSyncs
    interval: 1m
    input_series:
      - series: consul_raft_leader_dispatchLog{job="praetor", instance="s1", quantile="0.9"}
        values: 2x19 300x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorSlowSyncs"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorSlowSyncs", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorAgentDown
    interval: 1m
    input_series:
      - series: up{job="praetor", instance="s1"}
        values: 1x19 0x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorAgentDown"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorAgentDown", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorAllAgentsDown
    interval: 1m
    input_series:
      - series: up{job="praetor", instance="s1"}
        values: 1x19 0x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorAllAgentsDown"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorAllAgentsDown", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorMetricsMissing
    interval: 1m
    input_series:
      - series: up{job="praetor", instance="s1"}
        values: 1x60
      - series: consul_version{job="praetor", instance="s1"}
        values: 1x19 stale
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorMetricsMissing"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorMetricsMissing", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorMembersFailed
    interval: 1m
    input_series:
      - series: consul_memberlist_node_instances{job="praetor", instance="s1", network="lan", node_state="failed"}
        values: 0x19 2x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorMembersFailed"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorMembersFailed", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorClockSkew
    interval: 1m
    input_series:
      - series: process_time_seconds{job="praetor", instance="behind"}
        values: 0+60x19 1190+60x40
      - series: scrape_duration_seconds{job="praetor", instance="behind"}
        values: 0.1x60
      - series: process_time_seconds{job="praetor", instance="slow"}
        values: 5+60x60
      - series: scrape_duration_seconds{job="praetor", instance="slow"}
        values: 6x60
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorClockSkew"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorClockSkew", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorWritesRefused
    interval: 1m
    input_series:
      - series: consul_state_write_refused{job="praetor", instance="s1", limit="memory_percent"}
        values: _x25 1 1 stale
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorWritesRefused"})', exp_samples: []}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="PraetorWritesRefused", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 45m, expr: 'count(ALERTS{alertname="PraetorWritesRefused", alertstate="firing"})', exp_samples: []}

  - name: PraetorConnectionsRefused
    interval: 1m
    input_series:
      - series: consul_connections_refused{job="praetor", instance="s1"}
        values: 7x24 9x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorConnectionsRefused"})', exp_samples: []}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="PraetorConnectionsRefused", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 45m, expr: 'count(ALERTS{alertname="PraetorConnectionsRefused", alertstate="firing"})', exp_samples: []}

  - name: PraetorRequestsRefused
    interval: 1m
    input_series:
      - series: consul_fairness_refused{job="praetor", instance="s1"}
        values: 0x19 0+9x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorRequestsRefused"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorRequestsRefused", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorBackgroundFailure
    interval: 1m
    input_series:
      - series: consul_background_failed{job="praetor", instance="s1", duty="sync"}
        values: 1x24 2x35
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorBackgroundFailure"})', exp_samples: []}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="PraetorBackgroundFailure", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 45m, expr: 'count(ALERTS{alertname="PraetorBackgroundFailure", alertstate="firing"})', exp_samples: []}

  - name: PraetorDutyFails
    interval: 1m
    input_series:
      - series: consul_background_failing{job="praetor", instance="c1"}
        values: 0x19 1x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorDutyFails"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorDutyFails", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorCertificateEndsSoon
    interval: 1m
    input_series:
      - series: consul_agent_tls_file_expiry{job="praetor", instance="s1", kind="ca"}
        values: 2600000x19 2500000x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorCertificateEndsSoon"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorCertificateEndsSoon", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorCertificateEnds
    interval: 1m
    input_series:
      - series: consul_agent_tls_file_expiry{job="praetor", instance="s1", kind="certificate"}
        values: 700000x19 600000x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorCertificateEnds"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorCertificateEnds", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorCertificateNotRenewed
    interval: 1m
    input_series:
      - series: consul_agent_tls_cert_expiry{job="praetor", instance="s1"}
        values: 30000x19 9000x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorCertificateNotRenewed"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorCertificateNotRenewed", alertstate="firing"})',
         exp_samples: [{value: 1}]}

  - name: PraetorMeshRootEndsSoon
    interval: 1m
    input_series:
      - series: consul_mesh_active_root_ca_expiry{job="praetor", instance="s1"}
        values: 2600000x19 2500000x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorMeshRootEndsSoon"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorMeshRootEndsSoon", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorMeshSignerEnds
    interval: 1m
    input_series:
      - series: consul_mesh_active_signing_ca_expiry{job="praetor", instance="s1"}
        values: 900000x19 200000x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorMeshSignerEnds"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorMeshSignerEnds", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorMeshCertificateNotRenewed
    interval: 1m
    input_series:
      - series: consul_leaf_certs_cert_renewal_failure{job="praetor", instance="s1", service="web"}
        values: 0x19 1x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorMeshCertificateNotRenewed"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorMeshCertificateNotRenewed", alertstate="firing"})',
         exp_samples: [{value: 1}]}

  - name: PraetorBackupOverdue
    interval: 1m
    input_series:
      - series: consul_backup_age{job="praetor", instance="s1"}
        values: 7000x19 8000x40
      - series: consul_backup_interval{job="praetor", instance="s1"}
        values: 3600x60
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorBackupOverdue"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorBackupOverdue", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorStateDiffers
    interval: 1m
    input_series:
      - series: consul_state_differs{job="praetor", instance="s1", table="kv"}
        values: 0x19 1x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorStateDiffers"})', exp_samples: []}
      - {eval_time: 21m, expr: 'count(ALERTS{alertname="PraetorStateDiffers", instance="s1", table="kv"})', exp_samples: [{value: 1}]}

  - name: PraetorStateNotCompared
    interval: 1m
    input_series:
      - series: consul_state_unproven_age{job="praetor", instance="s1"}
        values: 0+60x200
    promql_expr_test:
      - {eval_time: 170m, expr: 'count(ALERTS{alertname="PraetorStateNotCompared"})', exp_samples: []}
      - {eval_time: 190m, expr: 'count(ALERTS{alertname="PraetorStateNotCompared", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorBackupFailed
    interval: 1m
    input_series:
      - series: consul_backup_failed{job="praetor", instance="s1"}
        values: 0x19 1x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorBackupFailed"})', exp_samples: []}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="PraetorBackupFailed", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorMeshConnectionsFail
    interval: 1m
    input_series:
      - series: consul_envoy_cluster_upstream_cx_connect_fail{job="praetor", instance="s1"}
        values: 0x19 0+60x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorMeshConnectionsFail"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorMeshConnectionsFail", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorMeshRequestsFail
    interval: 1m
    input_series:
      - series: consul_envoy_cluster_upstream_rq_xx{job="praetor", envoy_response_code_class="5"}
        values: 0+1x19 20+50x40
      - series: consul_envoy_cluster_upstream_rq_xx{job="praetor", envoy_response_code_class="2"}
        values: 0+100x60
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorMeshRequestsFail"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorMeshRequestsFail", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorKubernetesDutyFails
    interval: 1m
    input_series:
      - series: consul_kubernetes_duty_failing{job="praetor", instance="s1", duty="sync"}
        values: 0x19 1x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorKubernetesDutyFails"})', exp_samples: []}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="PraetorKubernetesDutyFails", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: PraetorKubernetesSyncProblems
    interval: 1m
    input_series:
      - series: consul_kubernetes_sync_problems{job="praetor", instance="s1"}
        values: 0x19 2x40
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="PraetorKubernetesSyncProblems"})', exp_samples: []}
      - {eval_time: 40m, expr: 'count(ALERTS{alertname="PraetorKubernetesSyncProblems", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: A single server, and a certificate that renews itself every three days, are no faults
    interval: 1m
    input_series:
      - series: consul_autopilot_failure_tolerance{job="praetor", instance="s1"}
        values: 0x60
      - series: consul_raft_peers{job="praetor", instance="s1"}
        values: 1x60
      - series: consul_agent_tls_cert_expiry{job="praetor", instance="s1"}
        values: 30000-60x60
    promql_expr_test:
      - {eval_time: 60m, expr: 'count(ALERTS)', exp_samples: []}
