"""The image, the trial network and its shared storage, with the files unchanged but for one limit."""

import yaml

from tests.support.paths import ROOT

# The project's own name keeps a real engine's other containers and volumes apart.
PROJECT = "comity-check"
TRIAL = f"docker compose -p {PROJECT} --progress quiet -f docker/compose.yaml"
SHARED = f"{TRIAL} -f docker/compose.shared.yaml"
TRAFFIC = f"{PROJECT}-traffic"
IN_IMAGE = "docker run --network host --user 0 -v ./docker/network:/network -v ./tests:/tests:ro --entrypoint python"
BALANCER = "/tests/deployment/traffic.py http://127.0.0.1:8084 kz-kgd /network"
CLEAN_UP = f"docker rm -f {TRAFFIC}; {SHARED} down --volumes"


def checked_services(*files):
    services = {}
    for file in files:
        services |= {
            name: each
            for name, each in yaml.safe_load((ROOT / "docker" / file).read_text())["services"].items()
            if "healthcheck" in each
        }
    return list(services)


def wait_until_healthy(host, services):
    found = f"docker ps --filter label=com.docker.compose.project={PROJECT} --format '{{{{.Names}}}} {{{{.Status}}}}'"
    host.wait_for(f'status=$({found}); echo "$status"; [ $(grep -c \'(healthy)\' <<<"$status") = {len(services)} ]')


def set_up_shared_storage():
    """Return the steps at the top of the compose file, but the last. `comity` is the image's."""
    text = (ROOT / "docker/compose.shared.yaml").read_text()
    steps = [line[4:] for line in text.splitlines() if line.startswith("#   ")][:-1]
    comity = 'comity() { docker run --rm --network none --user 0 -v .:/checkout -w /checkout comity "$@"; }'
    return "\n".join([comity, *steps])


def wait_for_traffic(host):
    """Wait for two more acknowledgements, because the first may have been under way before."""
    count = f"docker logs {TRAFFIC} | grep -c ^acknowledged || true"
    before = int(host.run(count))
    host.wait_for(f"docker logs --tail 3 {TRAFFIC}; [ $({count}) -ge {before + 2} ]")


def check_image(host, report):
    host.run("docker build -q -f docker/Dockerfile -t comity .")
    report("the image builds")
    host.run("docker/test-image.sh")
    report("test-image.sh passes")


def fit_open_files(host, report):
    """An engine that may not raise its own limit of open files cannot give a container more than that."""
    if host.run("(ulimit -Hn 65536 2>/dev/null) && echo possible || true"):
        return
    limit = host.run("ulimit -Hn")
    host.run(f"sed -i 's/nofile: 65536/nofile: {limit}/' docker/compose*.yaml")
    report(f"this machine allows the containers only {limit} open files")


def check_trial(host, report):
    host.run(f"{TRIAL} up --detach")
    wait_until_healthy(host, checked_services("compose.yaml"))
    report("every container of compose.yaml is healthy")
    host.run(f"{IN_IMAGE} --rm comity /tests/nodes/trial_visitor.py http://127.0.0.1:8080 http://127.0.0.1:8082")
    report("a visitor signs in on both sides")
    host.run(f"{TRIAL} down; rm -r docker/network")


def check_shared_storage(host, report):
    services = checked_services("compose.yaml", "compose.shared.yaml")
    host.run(set_up_shared_storage())
    host.run(f"{SHARED} up --detach")
    wait_until_healthy(host, services)
    host.run(f"{IN_IMAGE} --detach --name {TRAFFIC} -e PAUSE_S=2 comity {BALANCER}")
    wait_for_traffic(host)
    report("the shared stack is healthy, and takes statements and photos")

    secrets = "cat docker/network/gateways/kz-kgd-gateway-1/{database-password,bucket-secret}.key"
    host.run(f"docker inspect $({SHARED} ps -q) >inspected; if grep -qFf <({secrets}) inspected; then exit 1; fi")
    report("no container's settings show a secret")
    check_new_addresses(host, report, services)
    for service in reversed(services):
        check_restart(host, report, services, service)
    check_nothing_is_lost(host, report)


def check_restart(host, report, services, service):
    host.run(f"docker restart {PROJECT}-{service}-1")
    wait_until_healthy(host, services)
    wait_for_traffic(host)
    report(f"it recovers after a restart of {service}")


def check_new_addresses(host, report, services):
    # Two other containers take the gateways' addresses meanwhile.
    gateways = f"{PROJECT}-kz-kgd-gateway-1-1 {PROJECT}-kz-kgd-gateway-2-1"
    addresses = (
        f"""docker inspect -f '{{{{(index .NetworkSettings.Networks "{PROJECT}_kz-kgd").IPAddress}}}}' {gateways}"""
    )
    before = host.run(addresses).split()
    placeholder = f"docker run --detach --network {PROJECT}_kz-kgd --entrypoint sleep comity 600"
    host.run(
        f'docker stop {gateways}; ids="$({placeholder}) $({placeholder})"; docker start {gateways}; docker rm -f $ids'
    )
    assert not set(before) & set(host.run(addresses).split())
    wait_until_healthy(host, services)
    wait_for_traffic(host)
    report("the balancer finds both gateways at other addresses")


def check_nothing_is_lost(host, report):
    host.run(f"docker kill {TRAFFIC}; docker logs {TRAFFIC} | grep ^acknowledged >docker/network/acknowledged")
    host.run(f"{IN_IMAGE} --rm comity {BALANCER} /network/acknowledged")
    report(f"all {host.run('wc -l <docker/network/acknowledged')} acknowledged statements and photos are there")
