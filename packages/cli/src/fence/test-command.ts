import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption, nameserviceOption } from '../shared/command-line/common-options.ts'

export function fenceTestCommand(): BatonCommand {
  return new BatonCommand('test')
    .description('find out whether fencing from this host would work')
    .argument('[namenode]', 'the NameNode to test against (default: those of the other hosts)')
    .addOption(nameserviceOption())
    .option('--method <number>', 'only this method, counted from 1')
    .option('--really', 'really fence the named standby, after a confirmation')
    .addOption(jsonOption())
    .examples(
      ['baton fence test', 'shows each method and runs its check; fences nothing'],
      ['baton fence test nn2 --really', 'runs the methods until one has fenced the standby nn2'],
      [
        'baton fence test nn2 --really --method 2',
        'tries the second method, such as a power switch',
      ],
    )
    .notes(`
Run it as the controller's user on each NameNode's host: sudo -u hdfs baton fence test. The commands run
on this host, with the environment variables of its controller if that is running. Restrictions of the
controller's systemd unit and its -D options do not apply.

--really refuses the active NameNode, its host, and a host without which the JournalNodes or the
coordination servers have no majority. It starts nothing again afterwards.

baton status shows one of these results for the fencing of each NameNode:
  proven          a check has passed, or sshfence has passed the rehearsal "commands"
  partly tried    sshfence has passed the rehearsal "login", or the check proves only a part
  not tried       no rehearsal has tested the methods
  WOULD FAIL      the rehearsal has failed
  CHECK REFUSED   Baton does not run the check, because it might fence
  FENCES NOTHING  the method only reports success, like shell(/bin/true)

Hadoop's controllers do not rehearse. If you run them, baton status runs the rehearsals itself. Their
sshfence has its own ssh client, so it is never proven. It fails if that client cannot read a key.

A check gets the same variables as its method. The checks baton fence agent-status and ipmi-check.sh
only read whether the power is on, so their best result is "partly tried".

A check must not call the fencing script. As a check, Baton refuses a fencing command with words added
or left out, such as SCRIPT --check, but runs one with a changed word or another name. Your own check
counts as "partly tried" if it prints the line BATON_FENCING_PROOF=partly.`)
    .exitCodes(`
0 a method is proven and none has failed (with --really: the standby is fenced); 1 a method has failed
(with --really: the fence has failed or was refused); 2 for wrong arguments or configuration; 3 no method
has failed, but none is proven; 130 interrupted.`)
    .runsLazily(async () => (await import('./run-test.ts')).runFenceTest)
}
