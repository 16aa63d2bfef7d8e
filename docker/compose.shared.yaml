# Adds shared storage to compose.yaml for kz-kgd: PostgreSQL, SeaweedFS, a second gateway, and a load balancer
# at http://127.0.0.1:8084. For a new trial network, as root:
#   comity network trial docker/network --owner 10001
#   first=docker/network/gateways/kz-kgd-gateway-1
#   cat docker/shared/storage.toml >> $first/gateway.toml
#   (umask 077; openssl rand -hex 24 > $first/database-password.key; openssl rand -hex 24 > $first/bucket-secret.key)
#   comity gateway init docker/network/gateways/kz-kgd-gateway-2 --name kz-kgd-gateway-2 \
#     --like $first/gateway.toml --ca docker/network/authorities/kz-kgd \
#     --host kz-kgd-gateway-2 --listen-host 0.0.0.0 --base-port 7006
#   sed -i 's/^gateways = \[/&"kz-kgd-gateway-2", /' docker/network/validators/kz-kgd-*/validator.toml
#   docker compose -f docker/compose.yaml -f docker/compose.shared.yaml up --build
#
# Each server runs once here. In production, replicate both (docs/guides/gateways.md).
x-logging: &logging
  driver: json-file
  options: {max-size: 20m, max-file: "5"}
x-health: &health
  interval: 15s
  timeout: 5s
  start_period: 60s

services:
  kz-kgd-gateway-1:
    networks: [kz-kgd-storage]
  kz-kgd-gateway-2:
    image: comity
    pull_policy: never
    entrypoint: [run-node]
    restart: unless-stopped
    logging: *logging
    healthcheck:
      <<: *health
      test: [CMD, check-health, "7006"]
    stop_grace_period: 20s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    tmpfs: [/tmp]
    ulimits:
      nofile: 65536
    command: [gateway, run, --config, /network/gateway.toml]
    volumes:
      - ./network/gateways/kz-kgd-gateway-2:/network:ro
      - ./network/gateways/kz-kgd-gateway-2/store-ids:/network/store-ids
    networks: [kz-kgd, gateways, kz-kgd-storage]
    depends_on: [kz-kgd-1, kz-kgd-2, kz-kgd-3]
  kz-kgd-balancer:
    image: nginx:stable
    volumes: ["./shared/nginx.conf:/etc/nginx/conf.d/default.conf:ro"]
    networks: [kz-kgd]
    ports: ["127.0.0.1:8084:8080"]
    restart: unless-stopped
    logging: *logging
    healthcheck:
      <<: *health
      test: [CMD, curl, --fail, --silent, --noproxy, "*", "http://127.0.0.1:8080/healthz"]
    depends_on: [kz-kgd-gateway-1, kz-kgd-gateway-2]
  kz-kgd-database:
    image: postgres:17
    environment:
      POSTGRES_USER: comity
      POSTGRES_PASSWORD_FILE: /run/secrets/database-password
    secrets: [database-password]
    volumes: ["kz-kgd-database:/var/lib/postgresql/data"]
    networks: [kz-kgd-storage]
    restart: unless-stopped
    logging: *logging
    healthcheck:
      <<: *health
      test: [CMD, pg_isready, --host=127.0.0.1, --username=comity]
  # SeaweedFS asks for a key only on its S3 port. So only this proxy shares a network with it, and passes on that port.
  kz-kgd-bucket:
    image: nginx:stable
    volumes: ["./shared/bucket.conf:/etc/nginx/conf.d/default.conf:ro"]
    restart: unless-stopped
    logging: *logging
    healthcheck:
      <<: *health
      test: [CMD, curl, --fail, --silent, --noproxy, "*", "http://127.0.0.1:9000/healthz"]
    networks: [kz-kgd-storage, kz-kgd-seaweedfs]
  kz-kgd-seaweedfs:
    image: chrislusf/seaweedfs:4.18
    # This version syncs no S3 upload, whatever `fs.configure -fsync` says. The attribute S, which new files inherit on
    # ext4 and XFS, makes the kernel sync each write of its volumes and its metadata.
    entrypoint:
      - sh
      - -ec
      - |
        chattr -R +S /data
        until printf 's3.bucket.create -name comity\ns3.bucket.list\n' |
          weed shell -master 127.0.0.1:9333 | grep -q 'comity.*size:'; do sleep 2; done &
        AWS_SECRET_ACCESS_KEY=$$(cat /run/secrets/bucket-secret) exec weed "$$@"
      - weed
    command:
      - server
      - -dir=/data
      - -ip=127.0.0.1
      - -ip.bind=127.0.0.1
      - -s3
      - -s3.ip.bind=0.0.0.0
      - -master.telemetry=false
      # Erased bytes stay in a volume until it is rewritten. The periodic vacuum then rewrites any that has some.
      - -master.garbageThreshold=0.000000001
      - -master.volumeSizeLimitMB=1024
      - -volume.max=0
    restart: unless-stopped
    logging: *logging
    healthcheck:
      <<: *health
      test: [CMD, wget, -q, -Y, "off", -O, /dev/null, "http://127.0.0.1:8333/healthz"]
    environment:
      AWS_ACCESS_KEY_ID: gateways
    secrets: [bucket-secret]
    volumes: ["kz-kgd-bucket:/data"]
    networks: [kz-kgd-seaweedfs]

networks:
  kz-kgd-storage:
    internal: true
  kz-kgd-seaweedfs:
    internal: true

secrets:
  database-password:
    file: ./network/gateways/kz-kgd-gateway-1/database-password.key
  bucket-secret:
    file: ./network/gateways/kz-kgd-gateway-1/bucket-secret.key

volumes:
  kz-kgd-database: {}
  kz-kgd-bucket: {}
