import { expect, test } from 'vitest'
import { findCommands } from './command-spans.ts'

test.each([
  "run «baton --conf '/my files/conf' status -ns first» on 127.0.0.1, because it can tell",
  'First run «sudo -u hdfs baton switchover alpha --force». «baton status» confirms that',
  '«baton haadmin -failover a b», which fences a',
  '«baton pause --reason "new disks, and more"»; then wait',
  "«baton zkfc -formatZK» (Hadoop's own: «hdfs zkfc -formatZK»)",
  'Run "«sysctl net.ipv4.tcp_retries2=5»" on the hosts, or "«zkServer.sh start»".',
  '«sudo systemctl unmask a.service && sudo systemctl enable a.service»',
  'give it its files: «sudo chown -R USER: /srv/journal»',
  'run: «kinit -k nn/$(hostname -f)@REALM». Then wait',
  'log in: «kinit -k -t /etc/nn.keytab nn/host@REALM»',
  "«ssh-keygen -t ecdsa -m PEM -N '' -f FILE»",
  'run «hdfs dfsadmin -fs hdfs://[::1]:8020 -safemode leave» there',
  'Next, on host2.example.com: «~/host2.example.com/step standby»',
  "      «'/root/my cluster/host1'/step convert»",
  'run for each: «hadoop daemonlog -setlevel HOST:WEB_PORT http.requests WARN»',
  '«`any program or words`» ends the pause',
  '  «baton status   # which NameNode is active?»',
  '  «. /tmp/demo/env.sh»',
  'call baton without sh or sudo, as hdfs or root, and use ssh to kill it',
  'the file /etc/baton has mode 600',
])('the commands are found in: %s', marked => {
  const text = marked.replaceAll(/[«»]/g, '')
  const found = findCommands(text).map(({ start, end }) => text.slice(start, end))
  expect(found).toEqual(marked.match(/(?<=«)[^»]*/g) ?? [])
})
