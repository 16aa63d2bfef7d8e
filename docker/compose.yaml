# A trial network: two authorities, each with three validators and one gateway. In this folder, run `docker compose up`.
# Then open http://127.0.0.1:8080/console/ or http://127.0.0.1:8082/console/, and ask to be enrolled in any role.
# The service `registrars` grants every request. Keys and data stay in the folder `network`.
#
# Running both sides from one file is for trials. In production, each authority runs its half on its
# own machines. compose.shared.yaml adds a second gateway on shared storage.
name: comity

x-logging: &logging
  driver: json-file
  options: {max-size: 20m, max-file: "5"}
x-health: &health
  interval: 15s
  timeout: 5s
  start_period: 60s

x-node: &node
  # Only `setup` builds it: parallel builds of one tag fail.
  image: comity
  pull_policy: never
  # After an exit status that needs an operator, run-node leaves the container unhealthy, and it is not restarted.
  entrypoint: [run-node]
  restart: unless-stopped
  logging: *logging
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: [/tmp]
  # A killed validator loses no data, but a graceful stop lets it transfer leadership first.
  stop_grace_period: 20s
  depends_on:
    setup: {condition: service_completed_successfully}
  ulimits:
    nofile: 65536

services:
  # The engine creates missing folders for root, so only root can fill them and hand them over.
  setup:
    image: comity
    build:
      context: ..
      dockerfile: docker/Dockerfile
    pull_policy: build
    user: "0:0"
    command: [network, trial, /network, --owner, "10001"]
    volumes: ["./network:/network"]
    network_mode: none
    logging: *logging
    read_only: true
    cap_drop: [ALL]
    cap_add: [CHOWN, DAC_OVERRIDE]
    security_opt: ["no-new-privileges:true"]
    tmpfs: [/tmp]
  registrars:
    <<: *node
    command: [network, trial, /network]
    volumes: ["./network/registrars:/network:ro"]
    networks: [gateways]
  kz-kgd-1:
    <<: *node
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/kz-kgd-1:/network"]
    healthcheck:
      <<: *health
      test: [CMD, check-health, "7002"]
    networks: [border, kz-kgd]
  kz-kgd-2:
    <<: *node
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/kz-kgd-2:/network"]
    healthcheck:
      <<: *health
      test: [CMD, check-health, "7005"]
    networks: [border, kz-kgd]
  kz-kgd-3:
    <<: *node
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/kz-kgd-3:/network"]
    healthcheck:
      <<: *health
      test: [CMD, check-health, "7018"]
    networks: [border, kz-kgd]
  cn-gacc-1:
    <<: *node
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/cn-gacc-1:/network"]
    healthcheck:
      <<: *health
      test: [CMD, check-health, "7010"]
    networks: [border, cn-gacc]
  cn-gacc-2:
    <<: *node
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/cn-gacc-2:/network"]
    healthcheck:
      <<: *health
      test: [CMD, check-health, "7013"]
    networks: [border, cn-gacc]
  cn-gacc-3:
    <<: *node
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/cn-gacc-3:/network"]
    healthcheck:
      <<: *health
      test: [CMD, check-health, "7021"]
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
      test: [CMD, check-health, "7006"]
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
      test: [CMD, check-health, "7014"]

networks:
  # Connects both sides' validators, with mutual TLS. Gateways never join this network.
  border: {}
  # Connects both sides' gateways, which copy documents from each other.
  gateways: {}
  kz-kgd: {}
  cn-gacc: {}
