/** The CPU time that all threads of this process have used, in seconds. */
export function ownCpuSeconds(): number {
  const { system, user } = process.cpuUsage();
  return (system + user) / 1e6;
}
