# The default network: two authorities, each with two validators and one gateway. Create it first,
# next to this file:
#   comity network init docker/network --host '{name}' --base-port 7000
#   chown -R 10001:10001 docker/network/validators docker/network/gateways
#   docker compose -f docker/compose.yaml up --build
#
# Running both sides from one file is for trials. In production, each authority runs its half on its
# own machines. compose.shared.yaml adds a second gateway on shared storage.
name: comity

x-node: &node
  image: comity
  build:
    context: ..
    dockerfile: docker/Dockerfile
  # No automatic restart: exit status 4 means that an operator must inspect the disk first
  # (docs/repair.md).
  restart: "no"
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
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/kz-kgd-1:/network"]
    networks: [border, kz-kgd]
  kz-kgd-2:
    <<: *node
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/kz-kgd-2:/network"]
    networks: [border, kz-kgd]
  cn-gacc-1:
    <<: *node
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/cn-gacc-1:/network"]
    networks: [border, cn-gacc]
  cn-gacc-2:
    <<: *node
    command: [validator, run, --config, /network/validator.toml]
    volumes: ["./network/validators/cn-gacc-2:/network"]
    networks: [border, cn-gacc]
  kz-kgd-gateway-1:
    <<: *node
    command: [gateway, run, --config, /network/gateway.toml]
    volumes:
      - ./network/gateways/kz-kgd-gateway-1:/network:ro
      - ./network/gateways/kz-kgd-gateway-1/attachments:/network/attachments
    networks: [kz-kgd]
    ports: ["127.0.0.1:8080:7006", "127.0.0.1:8081:7007"]
    depends_on: [kz-kgd-1, kz-kgd-2]
  cn-gacc-gateway-1:
    <<: *node
    command: [gateway, run, --config, /network/gateway.toml]
    volumes:
      - ./network/gateways/cn-gacc-gateway-1:/network:ro
      - ./network/gateways/cn-gacc-gateway-1/attachments:/network/attachments
    networks: [cn-gacc]
    ports: ["127.0.0.1:8082:7014", "127.0.0.1:8083:7015"]
    depends_on: [cn-gacc-1, cn-gacc-2]

networks:
  # Connects both sides' validators, with mutual TLS. Gateways never join this network.
  border: {}
  kz-kgd: {}
  cn-gacc: {}
