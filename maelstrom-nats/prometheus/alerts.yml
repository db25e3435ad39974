# Alerts for hosts and gateways that run with `--metrics`, and that Prometheus scrapes in a job named `maelstrom`.
groups:
  - name: maelstrom
    rules:
      # When each target last said what it is. One that is down keeps its series until it is removed from the targets.
      - record: instance:maelstrom_last_seen:timestamp
        expr: |
          label_replace(timestamp(maelstrom_healthy), "kind", "host", "", "")
          or label_replace(timestamp(maelstrom_gateway_healthy), "kind", "gateway", "", "")
          or (topk by (job, instance) (1, last_over_time(instance:maelstrom_last_seen:timestamp[1d])) and on (instance) up == 0)

      - alert: MaelstromServiceDown
        expr: group by (service) (instance:maelstrom_last_seen:timestamp{kind="host"}) unless on (service) maelstrom_healthy == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No host of {{ $labels.service }} can serve requests. Run `maelstrom-nats status`."

      - alert: MaelstromHostDown
        expr: |
          (up{job="maelstrom"} == 0 unless on (job, instance) instance:maelstrom_last_seen:timestamp{kind="gateway"})
          or max without (service, node) (maelstrom_healthy) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The host at {{ $labels.instance }} does not serve. Read its log."

      - alert: MaelstromAllGatewaysDown
        expr: group by (service) (instance:maelstrom_last_seen:timestamp{kind="gateway"}) unless on (service) maelstrom_gateway_healthy == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No gateway of {{ $labels.service }} can serve requests. Their `/healthz` and their logs say why."

      - alert: MaelstromGatewayDown
        expr: instance:maelstrom_last_seen:timestamp{kind="gateway"} unless ignoring (kind) maelstrom_gateway_healthy == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The gateway at {{ $labels.instance }} does not serve. Read its log."

      - alert: MaelstromNatsServerDown
        expr: max by (service) (maelstrom_nats_servers{state!="usable"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A host of {{ $labels.service }} can't use all its NATS servers. `maelstrom-nats status` names them."

      - alert: MaelstromNodeCrashing
        # `increase` extrapolates, so two restarts count as a little more.
        expr: increase(maelstrom_restarts_total[15m]) > 2.5 and increase(maelstrom_restarts_total[5m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} of {{ $labels.service }} keeps crashing. Read its log."

      - alert: MaelstromLeaderUnstable
        expr: max by (service) (increase(maelstrom_leader_changes_total[15m]) and increase(maelstrom_leader_changes_total[5m]) > 0) > 5
        labels:
          severity: warning
        annotations:
          summary: "The leader of {{ $labels.service }} keeps changing. Look at restarts, sync times and the network."

      - alert: MaelstromTimersFailing
        expr: sum by (service, event) (maelstrom_failing_timers) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Durable timers of {{ $labels.service }} keep failing in `{{ $labels.event }}`. Run `maelstrom-nats status`."
