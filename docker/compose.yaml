# The default network: two authorities, each with two validators and one gateway. Create it first,
# next to this file:
#   comity network init docker/network --host '{name}' --base-port 7000
#   kz=docker/network/gateways/kz-kgd-gateway-1 cn=docker/network/gateways/cn-gacc-gateway-1
#   comity attachment copy-from cn-gacc=http://cn-gacc-gateway-1:7014 --config $kz/gateway.toml
#   comity attachment copy-from kz-kgd=http://kz-kgd-gateway-1:7006 --config $cn/gateway.toml
#   chown -R 10001:10001 docker/network/validators docker/network/gateways
#   docker compose -f docker/compose.yaml up --build
#
# Running both sides from one file is for trials. In production, each authority runs its half on its
# own machines. compose.shared.yaml adds a second gateway on shared storage.
name: comity

x-probe: &probe "import sys, urllib.request as u; u.build_opener(u.ProxyHandler({})).open(sys.argv[1], timeout=4)"
x-health: &health
  interval: 15s
  timeout: 5s
  start_period: 60s

x-node: &node
  # Only kz-kgd-1 builds it: parallel builds of one tag fail.
  image: comity
  pull_policy: never
  # After an exit status that needs an operator, run-node leaves the container unhealthy, and it is not restarted.
  entrypoint: [run-node]
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: [/tmp]
  # A killed validator loses no data, but a graceful stop lets it transfer leadership first.
  stop_grace_period: 20s
  ulimits:
    nofile: 65536

services:
  kz-kgd-1:
    <<: *node
    build:
      context: ..
      dockerfile: docker/Dockerfile
    pull_policy: build
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/kz-kgd-1:/network"]
    healthcheck:
      <<: *health
      test: [CMD, python, -c, *probe, "http://127.0.0.1:7002/healthz"]
    networks: [border, kz-kgd]
  kz-kgd-2:
    <<: *node
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/kz-kgd-2:/network"]
    healthcheck:
      <<: *health
      test: [CMD, python, -c, *probe, "http://127.0.0.1:7005/healthz"]
    depends_on: [kz-kgd-1]
    networks: [border, kz-kgd]
  cn-gacc-1:
    <<: *node
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/cn-gacc-1:/network"]
    healthcheck:
      <<: *health
      test: [CMD, python, -c, *probe, "http://127.0.0.1:7010/healthz"]
    depends_on: [kz-kgd-1]
    networks: [border, cn-gacc]
  cn-gacc-2:
    <<: *node
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/cn-gacc-2:/network"]
    healthcheck:
      <<: *health
      test: [CMD, python, -c, *probe, "http://127.0.0.1:7013/healthz"]
    depends_on: [kz-kgd-1]
    networks: [border, cn-gacc]
  kz-kgd-gateway-1:
    <<: *node
    command: [gateway, run, --config, /network/gateway.toml]
    volumes:
      - ./network/gateways/kz-kgd-gateway-1:/network:ro
      - ./network/gateways/kz-kgd-gateway-1/attachments:/network/attachments
      - ./network/gateways/kz-kgd-gateway-1/store-ids:/network/store-ids
    networks: [kz-kgd, gateways]
    ports: ["127.0.0.1:8080:7006", "127.0.0.1:8081:7007"]
    healthcheck:
      <<: *health
      test: [CMD, python, -c, *probe, "http://127.0.0.1:7006/healthz"]
    depends_on: [kz-kgd-1, kz-kgd-2]
  cn-gacc-gateway-1:
    <<: *node
    command: [gateway, run, --config, /network/gateway.toml]
    volumes:
      - ./network/gateways/cn-gacc-gateway-1:/network:ro
      - ./network/gateways/cn-gacc-gateway-1/attachments:/network/attachments
      - ./network/gateways/cn-gacc-gateway-1/store-ids:/network/store-ids
    networks: [cn-gacc, gateways]
    ports: ["127.0.0.1:8082:7014", "127.0.0.1:8083:7015"]
    healthcheck:
      <<: *health
      test: [CMD, python, -c, *probe, "http://127.0.0.1:7014/healthz"]
    depends_on: [kz-kgd-1, cn-gacc-1, cn-gacc-2]

networks:
  # Connects both sides' validators, with mutual TLS. Gateways never join this network.
  border: {}
  # Connects both sides' gateways, which copy documents from each other.
  gateways: {}
  kz-kgd: {}
  cn-gacc: {}
