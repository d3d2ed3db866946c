# shellcheck shell=sh
# Runs in the controller's container when the pod is deleted. If the switchover is refused, the
# NameNode's exit causes a failover.
if curl -fsm 3 localhost:9872/health/active; then
  timeout 40 baton switchover --allow-differences --reason "planned stop of the pod $POD_NAME"
fi >/var/lib/hadoop/last-stop.log 2>&1
touch /var/lib/hadoop/may-stop
