# The targets are the Services of addresses.yaml, so a pod that is pending counts as down.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - baton-alerts.yml

# To be notified, name your Alertmanager:
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ['alertmanager.monitoring:9093']

scrape_configs:
  - job_name: baton-zkfc
    static_configs:
      - targets: ['namenode-0:9872', 'namenode-1:9872']
  - job_name: baton-console
    static_configs:
      - targets: ['baton-console:8490']
  - job_name: baton-server
    static_configs:
      - targets: ['baton-server-1:7000', 'baton-server-2:7000', 'baton-server-3:7000']
  # With Kerberos, remove this job: a JournalNode requires a ticket. The console still watches them.
  - job_name: baton-journalnode
    static_configs:
      - targets:
          ['baton-journalnode-0:8480', 'baton-journalnode-1:8480', 'baton-journalnode-2:8480']
