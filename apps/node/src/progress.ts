/**
 * Shows a command's progress on standard error: bars on a terminal, otherwise one line per phase, and nothing
 * in quiet mode.
 */
import { Presets, SingleBar } from "cli-progress";
import { atEnd, endAtSignals } from "./ending.ts";

export interface Phase {
  /** @param done the finished part of `total` */
  update(done: number): void;
  end(): void;
}

export interface Progress {
  /** @param total undefined if the length of the phase is unknown */
  begin(title: string, total?: number): Phase;
}

const SILENT: Phase = { update: () => {}, end: () => {} };

export function createProgress(isQuiet: boolean): Progress {
  if (isQuiet) return { begin: () => SILENT };
  if (!process.stderr.isTTY) return { begin: announce };
  return { begin: (title, total) => (total === undefined ? announce(title) : bar(title, total)) };
}

function announce(title: string): Phase {
  process.stderr.write(`${title} …\n`);
  return SILENT;
}

function bar(title: string, total: number): Phase {
  const line = new SingleBar(
    { format: `${title} {bar} {percentage}%`, stream: process.stderr, barsize: 30, clearOnComplete: false },
    Presets.shades_classic,
  );
  // While it runs, a bar switches off the terminal's line wrapping.
  const signals = endAtSignals();
  const stop = atEnd(() => line.stop());
  line.start(total, 0);
  return {
    update: (done) => line.update(Math.min(done, total)),
    end: () => {
      line.update(total);
      stop();
      signals[Symbol.dispose]();
    },
  };
}
