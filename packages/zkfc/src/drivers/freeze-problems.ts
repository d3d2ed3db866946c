/*
 * The reasons why a controller cannot freeze its NameNode, each with its remedy. The log,
 * `baton status` and `baton check` show these texts after a colon.
 */
export const FREEZE_PROBLEMS = {
  ended: (pid: number): string => `the NameNode's process ${pid} has ended`,
  processOne:
    'the NameNode is process 1 of its container, and Linux ignores SIGSTOP and SIGKILL for that ' +
    'process. Start the NameNode under an init process (docker run --init, or ' +
    'shareProcessNamespace: true in Kubernetes)',
  foreignProc:
    '/proc belongs to another PID namespace than the controller, so its process ids are wrong ' +
    'here. Mount a new /proc in the container of the controller',
  signalRefused: (pid: number): string =>
    `Linux does not let the controller send signals to the NameNode's process ${pid}. Run the ` +
    "controller as the NameNode's user, and allow the signals in SELinux or AppArmor",
}
