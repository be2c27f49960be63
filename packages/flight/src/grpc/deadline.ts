/** Reads the header `grpc-timeout`, such as `997159u`: up to 8 digits and a unit. */
const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};
/** The longest delay that Node's timers support. */
const TIMER_MS_MAX = 2 ** 31 - 1;

/** How long the call may take, in milliseconds; undefined if the client sets no limit. */
export function timeoutOf(header: string | string[] | undefined): number | undefined {
  const [, digits, unit] = /^(\d{1,8})([HMSmun])$/.exec(String(header ?? "")) ?? [];
  if (digits === undefined || unit === undefined) return undefined;
  const milliseconds = Math.ceil(Number(digits) * UNIT_MS[unit]!);
  return milliseconds > TIMER_MS_MAX ? undefined : milliseconds;
}
