# For `promtool test rules`.
rule_files: [../templates/alerts.yml]

tests:
  - name: one host fails, and then the other
    interval: 1m
    input_series:
      - { series: 'maelstrom_healthy{service="shop", instance="m1"}', values: 1x4 0x20 }
      - { series: 'maelstrom_healthy{service="shop", instance="m2"}', values: 1x14 0x10 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="MaelstromHostDown"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - { labels: '{alertname="MaelstromHostDown"}', value: 1 }
          - { labels: '{alertname="MaelstromServiceDown"}', value: 1 }

  - name: no host can be scraped
    interval: 1m
    input_series:
      - { series: 'maelstrom_healthy{service="shop", instance="m1"}', values: 1x4 stale }
      - { series: 'up{job="maelstrom", instance="m1"}', values: 1x4 0x20 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="MaelstromHostDown"}', value: 1 }
          - { labels: '{alertname="MaelstromServiceDown"}', value: 1 }

  - name: a rolling upgrade, and later an election each minute
    interval: 1m
    input_series:
      - { series: 'maelstrom_leader_changes_total{service="shop"}', values: 0 1 2 3x20 4+1x10 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 33m
        exp_samples:
          - { labels: '{alertname="MaelstromLeaderUnstable"}', value: 1 }

  - name: an outage of over a day beside a gateway ends with the removal of its target
    interval: 1m
    input_series:
      - { series: 'maelstrom_healthy{job="maelstrom", instance="m1", service="shop"}', values: 1x4 stale }
      - { series: 'up{job="maelstrom", instance="m1"}', values: 1x4 0x1520 stale }
      - { series: 'maelstrom_gateway_healthy{job="maelstrom", instance="g1", service="shop"}', values: 1x1600 }
      - { series: 'up{job="maelstrom", instance="g1"}', values: 1x1600 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples:
          - { labels: '{alertname="MaelstromHostDown"}', value: 1 }
          - { labels: '{alertname="MaelstromServiceDown"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25h27m
        exp_samples: []

  - name: a gateway fails, recovers and stops beside a healthy host
    interval: 1m
    input_series:
      - { series: 'maelstrom_healthy{job="maelstrom", instance="m1", service="shop"}', values: 1x40 }
      - { series: 'up{job="maelstrom", instance="m1"}', values: 1x40 }
      - { series: 'maelstrom_gateway_healthy{job="maelstrom", instance="g1", service="shop"}', values: 0x9 1x9 stale }
      - { series: 'up{job="maelstrom", instance="g1"}', values: 1x19 0x20 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="MaelstromAllGatewaysDown"}', value: 1 }
          - { labels: '{alertname="MaelstromGatewayDown"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="MaelstromAllGatewaysDown"}', value: 1 }
          - { labels: '{alertname="MaelstromGatewayDown"}', value: 1 }

  - name: a target that has served a drill does not bring that back
    interval: 1m
    input_series:
      - { series: 'maelstrom_healthy{job="maelstrom", instance="m1", service="drill"}', values: 1x4 stale }
      - { series: 'maelstrom_healthy{job="maelstrom", instance="m1", service="shop"}', values: _x5 1x4 stale }
      - { series: 'up{job="maelstrom", instance="m1"}', values: 1x9 0x20 }
      - { series: 'maelstrom_healthy{job="maelstrom", instance="m2", service="shop"}', values: 1x30 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="MaelstromHostDown"}', value: 1 }

  - name: a node crashes twice, later each minute, and is then steady
    interval: 1m
    input_series:
      - { series: 'maelstrom_restarts_total{service="shop"}', values: 0x19 1 2x18 3+1x9 12x10 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples:
          - { labels: '{alertname="MaelstromNodeCrashing"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples: []

  - name: two servers are down for a while
    interval: 1m
    input_series:
      - { series: 'maelstrom_nats_servers{service="shop", state="usable"}', values: 1x9 3x9 }
      - { series: 'maelstrom_nats_servers{service="shop", state="down"}', values: 2x9 0x9 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="MaelstromNatsServerDown"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: []

  - name: timers fail through a failover, and are mended
    interval: 1m
    input_series:
      - { series: 'maelstrom_failing_timers{service="shop", node="n1", event="expire"}', values: 2x4 stale }
      - { series: 'maelstrom_failing_timers{service="shop", node="n2", event="expire"}', values: _x5 2x4 stale }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="MaelstromTimersFailing"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []

  - name: a certificate that two hosts see enters its last 30 days, and is renewed at one after the other
    interval: 1m
    input_series:
      - { series: 'maelstrom_certificate_remaining_seconds{service="shop", node="n1", holder="n1"}', values: 63072000-60x20 }
      - { series: 'maelstrom_certificate_remaining_seconds{service="shop", node="n1", holder="billing"}', values: 2592300-60x9 63072000-60x10 }
      - { series: 'maelstrom_certificate_remaining_seconds{service="shop", node="n2", holder="billing"}', values: 2592300-60x14 63072000-60x5 }
    promql_expr_test:
      - expr: count by (alertname, holder) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname, holder) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="MaelstromCertificateExpiring", holder="billing"}', value: 1 }
      - expr: count by (alertname, holder) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="MaelstromCertificateExpiring", holder="billing"}', value: 1 }
      - expr: count by (alertname, holder) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []

  - name: a short problem, a lasting one, and a change of the authority that nobody completes
    interval: 1m
    input_series:
      - { series: 'maelstrom_problems{service="shop", instance="m1"}', values: 1x3 0x10 2x10 0x60 }
      - { series: 'maelstrom_problems{service="shop", instance="m2"}', values: 0x80 }
      - { series: 'maelstrom_trusted_authorities{service="shop", instance="m1"}', values: 2x80 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="MaelstromStatusFailing"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - { labels: '{alertname="MaelstromOldKeysAccepted"}', value: 1 }

  - name: a disk that is too small, one that fills, and one that was loaded once
    interval: 1m
    input_series:
      - { series: 'maelstrom_disk_spare_bytes{service="shop", node="n1"}', values: 1000x4 -5x10 1000000x120 }
      - { series: 'maelstrom_disk_spare_bytes{service="shop", node="n2"}', values: 3500-10x130 }
      - { series: 'maelstrom_disk_spare_bytes{service="shop", node="n3"}', values: 9000-100x10 8000x120 }
    promql_expr_test:
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="MaelstromDiskRunningOut", node="n1"}', value: 1 }
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 100m
        exp_samples: []
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 120m
        exp_samples:
          - { labels: '{alertname="MaelstromDiskRunningOut", node="n2"}', value: 1 }

  - name: a compaction fails once, and later for good
    interval: 1m
    input_series:
      - { series: 'maelstrom_compaction_failing{service="shop", node="n1"}', values: 0 1 0x5 1x10 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - { labels: '{alertname="MaelstromCompactionFailing"}', value: 1 }

  - name: one type of request begins to crash at one host and recovers, while others crash rarely or are refused
    interval: 1m
    input_series:
      - { series: 'maelstrom_requests_total{service="shop", node="n1", type="pay"}', values: 0+20x40 }
      - { series: 'maelstrom_requests_total{service="shop", node="n2", type="pay"}', values: 0+20x40 }
      - { series: 'maelstrom_request_errors_total{service="shop", node="n1", type="pay", code="13"}', values: 0x10 4+4x9 40x19 }
      - { series: 'maelstrom_requests_total{service="shop", node="n1", type="read"}', values: 0+1000x40 }
      - { series: 'maelstrom_request_errors_total{service="shop", node="n1", type="read", code="13"}', values: 0+40x40 }
      - { series: 'maelstrom_request_errors_total{service="shop", node="n1", type="read", code="20"}', values: 0+500x40 }
      - { series: 'maelstrom_requests_total{service="shop", node="n1", type="close"}', values: 0x12 2x27 }
      - { series: 'maelstrom_request_errors_total{service="shop", node="n1", type="close", code="13"}', values: 0x12 2x27 }
    promql_expr_test:
      - expr: count by (alertname, type) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count by (alertname, type) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - { labels: '{alertname="MaelstromRequestsCrashing", type="pay"}', value: 1 }
      - expr: count by (alertname, type) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []
