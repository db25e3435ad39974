# For `promtool test rules`.
rule_files: [../prometheus/alerts.yml]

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
