/** Reports when the process uses more memory than its parent allows. */
const INTERVAL_MS = 50;

/**
 * @param onFull notifies the parent, and ends the process
 * @returns a function that sets the largest resident size, in bytes
 */
export function watchMemory(onFull: () => void): (bytesMax: number) => void {
  let most = Number.POSITIVE_INFINITY;
  const timer = setInterval(() => {
    if (process.memoryUsage.rss() <= most) return;
    clearInterval(timer);
    onFull();
  }, INTERVAL_MS);
  timer.unref();
  return (bytesMax) => {
    most = bytesMax;
  };
}
