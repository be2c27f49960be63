/** AP-28: the watchdog does not wait forever for a pause that V8 has ignored. */
import { EventEmitter } from "node:events";
import { expect, test } from "vitest";
import { MainThread } from "./main-thread.ts";

test.each(["pause", "stepOut"] as const)(
  "a %s that has no effect is followed by another pause",
  async (command) => {
    const posted: string[] = [];
    const session = Object.assign(new EventEmitter(), {
      connectToMainThread() {},
      async post(method: string) {
        if (posted.push(method) < 3) return;
        const callFrames = [{ functionName: "loop", location: { scriptId: "1", lineNumber: 6 } }];
        session.emit("Debugger.paused", { params: { callFrames } });
      },
    });
    const main = new MainThread(session as never, 1);
    await main.connect();
    expect(await main.pause(command)).toEqual([{ url: "", line: 7, functionName: "loop" }]);
    expect(posted).toEqual(["Debugger.enable", `Debugger.${command}`, "Debugger.pause"]);
  },
);
