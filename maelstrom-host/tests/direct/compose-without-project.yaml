# `maelstrom-host set-addresses` rewrites this file. Put your changes into compose.override.yaml.
# The image is built from the Dockerfile of `new --replicated`.

x-common: &common
  image: "shop"
  # Only this user can read the credentials.
  user: "0:0"

services:
  "n1":
    <<: *common
    environment:
      MAELSTROM_HTTP: ":8080"
      MAELSTROM_METRICS: ":9400"
    networks: { default: { aliases: ["m1"] } }
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["./n1:/folder:ro", "n1-data:/data"]
    restart: unless-stopped
    stop_grace_period: 30s
    healthcheck:
      test: [CMD, maelstrom-host, probe, "http://127.0.0.1:9400/healthz"]
      interval: 10s

  "n2":
    <<: *common
    environment:
      MAELSTROM_HTTP: ":8080"
      MAELSTROM_METRICS: ":9400"
    networks: { default: { aliases: ["m2"] } }
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["./n2:/folder:ro", "n2-data:/data"]
    restart: unless-stopped
    stop_grace_period: 30s
    healthcheck:
      test: [CMD, maelstrom-host, probe, "http://127.0.0.1:9400/healthz"]
      interval: 10s

  # docker compose run --rm operator status
  operator:
    <<: *common
    profiles: [operator]
    environment:
      MAELSTROM_OPERATOR: /folder
    volumes: ["./operator:/folder:ro"]

# `docker compose down --volumes` deletes all data.
volumes:
  "n1-data":
  "n2-data":
