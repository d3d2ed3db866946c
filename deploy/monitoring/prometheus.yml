# Add this to the configuration of Prometheus. The alert rules use the names of the jobs.
# List only Baton's daemons: a target without metrics, such as Hadoop's controller, counts as down.
# With several clusters, add labels: { cluster: NAME } to every list of targets.
rule_files:
  - baton-alerts.yml

scrape_configs:
  # baton.zkfc.http-address in hdfs-site.xml
  - job_name: baton-zkfc
    static_configs:
      - targets: ['nn1.example.com:9872', 'nn2.example.com:9872']
  # baton console --https HOST:8490 --password-file FILE. Add the lines
  #   scheme: https
  #   basic_auth: { username: prometheus, password_file: /etc/prometheus/baton-password }
  - job_name: baton-console
    static_configs:
      - targets: ['nn1.example.com:8490', 'nn2.example.com:8490']
  # metricsProvider.httpPort in zoo.cfg
  - job_name: baton-server
    static_configs:
      - targets: ['zk1.example.com:7000', 'zk2.example.com:7000', 'zk3.example.com:7000']
  # dfs.journalnode.http-address in hdfs-site.xml
  - job_name: baton-journalnode
    static_configs:
      - targets: ['jn1.example.com:8480', 'jn2.example.com:8480', 'jn3.example.com:8480']
