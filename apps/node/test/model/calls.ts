/** Runs the transactions of a program as calls of an app. Each is sent again at once, and after a restart. */
import assert from "node:assert/strict";
import { type AppStore, app, type CallRequest, type RunningApp, startApp } from "@khonsu/app";
import type { TransactionContext } from "@khonsu/core";
import { z } from "zod";
import type { Subject } from "./subjects.ts";

type Body = (tx: TransactionContext) => unknown;

const NOW_MS = 1_700_000_000_000;

export class Calls {
  readonly #subject: Subject;
  readonly #bodies: Body[] = [];
  readonly #replies = new Map<CallRequest, string>();
  #running: RunningApp | undefined;
  #error: unknown;

  constructor(subject: Subject) {
    this.#subject = subject;
  }

  /** Rejects with the error that the node would log. */
  async transact(body: Body): Promise<void> {
    const number = this.#bodies.push(body) - 1;
    const id = `${NOW_MS + 20 * number}-${"0".repeat(16)}`;
    const request: CallRequest = { name: "run", args: `${number}`, caller: { kind: "anonymous" }, id };
    const reply = await this.#send(request);
    this.#replies.set(request, reply);
    assert.equal(await this.#send(request), reply);
    if (reply.startsWith('{"error"')) throw reply.includes("KHONSU_FUNCTION_FAILED") ? this.#error : reply;
  }

  /** Call it after a restart of the store. */
  async resendAll(): Promise<void> {
    this.#running = undefined;
    for (const [request, reply] of this.#replies) assert.equal(await this.#send(request), reply);
  }

  async #send(request: CallRequest): Promise<string> {
    const subject = this.#subject;
    this.#running ??= await subject.settle(this.#start());
    return subject.settle(this.#running.respond(request));
  }

  #start(): Promise<RunningApp> {
    const { mutation, define } = app({ tables: {} });
    const run = mutation({ access: "public", args: z.int(), run: ({ tx }, i) => this.#bodies[i]!(tx) });
    const store: AppStore = {
      transact: (body, options = {}) => this.#subject.store.transact(body, options),
      live: () => assert.fail("The model has no subscriptions"),
    };
    return startApp(define({ run }), store, {
      runtime: this.#subject.runtime,
      wallClock: () => NOW_MS,
      limits: { timeoutMs: 60_000 },
      onEvent: (event) => {
        if (event.kind === "failed") this.#error = event.error;
      },
    });
  }
}
