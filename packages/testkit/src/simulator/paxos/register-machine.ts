// The state machine of the simulated replicas: registers with write and compare-and-set. It keeps the
// responses to the last commands of each client, so that a command that is decided twice has one response. It
// also hashes its whole history, and replicas at equal indexes must have equal hashes.

export type RegisterCommand =
  | { readonly kind: "write"; readonly key: string; readonly value: string }
  | { readonly kind: "cas"; readonly key: string; readonly expected: string | null; readonly value: string };

/** The response to a command: whether it took effect. A write always does. */
export interface RegisterResponse {
  readonly applied: boolean;
}

/** How many of a client's last responses are kept. It equals the `sessionWindow` of the replicas. */
const RESPONSES_WINDOW = 64;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function encodeCommand(command: RegisterCommand): Uint8Array {
  return encoder.encode(JSON.stringify(command));
}

export function decodeCommand(bytes: Uint8Array): RegisterCommand {
  return JSON.parse(decoder.decode(bytes)) as RegisterCommand;
}

export class RegisterMachine {
  #index = 0;
  #hash = 0;
  readonly #registers = new Map<string, string>();
  readonly #responses = new Map<number, Map<number, RegisterResponse>>();

  /** The last slot applied. */
  get index(): number {
    return this.#index;
  }

  /** The hash of everything applied up to `index`, and of the resulting registers. */
  get hash(): number {
    return this.#hash;
  }

  read(key: string): string | null {
    return this.#registers.get(key) ?? null;
  }

  /** The response to a command that was applied, if it is still kept. */
  response(client: number, sequence: number): RegisterResponse | undefined {
    return this.#responses.get(client)?.get(sequence);
  }

  /** Applies the command of `slot`. */
  apply(slot: number, client: number, sequence: number, bytes: Uint8Array): RegisterResponse {
    this.#advance(slot);
    const command = decodeCommand(bytes);
    const applied = command.kind === "write" || this.read(command.key) === command.expected;
    if (applied) this.#registers.set(command.key, command.value);
    const response = { applied };
    this.#remember(client, sequence, response);
    this.#mix(
      `${slot} ${client}.${sequence} ${command.key} ${command.value} ${this.read(command.key)} ${applied}`,
    );
    return response;
  }

  /** Passes a slot without a command for the state machine. */
  skip(slot: number, what: string): void {
    this.#advance(slot);
    this.#mix(`${slot} ${what}`);
  }

  checkpointData(): Uint8Array {
    return encoder.encode(
      JSON.stringify({
        index: this.#index,
        hash: this.#hash,
        registers: [...this.#registers].sort(([one], [other]) => (one < other ? -1 : 1)),
        results: [...this.#responses]
          .sort(([one], [other]) => one - other)
          .map(([client, kept]) => [client, [...kept]]),
      }),
    );
  }

  static fromCheckpointData(bytes: Uint8Array): RegisterMachine {
    const checkpointData = JSON.parse(decoder.decode(bytes)) as {
      index: number;
      hash: number;
      registers: [string, string][];
      results: [number, [number, RegisterResponse][]][];
    };
    const machine = new RegisterMachine();
    machine.#index = checkpointData.index;
    machine.#hash = checkpointData.hash;
    for (const [key, value] of checkpointData.registers) machine.#registers.set(key, value);
    for (const [client, kept] of checkpointData.results) machine.#responses.set(client, new Map(kept));
    return machine;
  }

  #advance(slot: number): void {
    if (slot !== this.#index + 1)
      throw new Error(`Cannot apply slot ${slot}: the last one applied is ${this.#index}`);
    this.#index = slot;
  }

  #remember(client: number, sequence: number, response: RegisterResponse): void {
    const kept = this.#responses.get(client) ?? new Map<number, RegisterResponse>();
    this.#responses.set(client, kept.set(sequence, response));
    // Responses are dropped by sequence, not by age, because the commands of a client may be decided in
    // another order.
    const newest = Math.max(...kept.keys());
    for (const old of kept.keys()) if (old <= newest - RESPONSES_WINDOW) kept.delete(old);
  }

  #mix(text: string): void {
    let hash = this.#hash;
    for (let index = 0; index < text.length; index += 1) {
      hash = Math.imul(hash ^ text.charCodeAt(index), 0x5bd1e995);
      hash ^= hash >>> 15;
    }
    this.#hash = hash >>> 0;
  }
}
