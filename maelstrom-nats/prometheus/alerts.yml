# Alerts for hosts that run with `--metrics`, and that Prometheus scrapes in a job named `maelstrom`.
groups:
  - name: maelstrom
    rules:
      - alert: MaelstromServiceDown
        # The second line is for a service of which no host can be scraped any more.
        expr: |
          max by (service) (maelstrom_healthy) == 0
          or (group by (service) (last_over_time(maelstrom_healthy[1d])) unless on (service) maelstrom_healthy)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No host of {{ $labels.service }} can serve requests. Run `maelstrom-nats status`."

      - alert: MaelstromHostDown
        expr: up{job="maelstrom"} == 0 or max without (service, node) (maelstrom_healthy) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The host at {{ $labels.instance }} does not serve. Read its log."

      - alert: MaelstromLeaderUnstable
        expr: max by (service) (increase(maelstrom_leader_changes_total[15m])) > 5
        labels:
          severity: warning
        annotations:
          summary: "The leader of {{ $labels.service }} keeps changing. Look at restarts, sync times and the network."
