/**
 * The server-side resources of clients: statements, transactions and results, identified by unguessable
 * handles.
 *
 * Flight SQL has no notion of a connection, but each client has one. When it ends, the client's expensive
 * resources are released. A client that was idle for long reconnects and reuses its handles, so cheap
 * resources are kept for a while.
 */
import { randomBytes } from "node:crypto";
import type { Http2Session } from "node:http2";
import { FlightError } from "../flight-error.ts";
import type { FlightCall } from "../flight-source.ts";

export interface Held {
  /** Whether the client would lose state if its connection ended now. */
  readonly isInUse: boolean;
  /**
   * The client's connection has ended.
   *
   * @returns whether a cheap resource remains that the client may use after it reconnects
   */
  onGone(): boolean;
}

export class FlightConnection {
  readonly held = new Map<string, Held>();
  isGone = false;
}

const HANDLE_BYTES = 16;
/** The maximum number of resources kept for disconnected clients. The newest are kept. */
const ORPHANS_MAX = 10_000;

/** Called once per connection, with a function that returns whether its client has a resource in use. */
export type OnConnection = (session: Http2Session, isInUse: () => boolean) => void;

export class HandleRegistry {
  readonly #onConnection: OnConnection;
  readonly #connections = new WeakMap<Http2Session, FlightConnection>();
  /** The connection that owns the resource of each handle. */
  readonly #holders = new Map<string, FlightConnection>();
  /** The handles of disconnected clients, oldest first. */
  readonly #orphans = new Set<string>();

  constructor(onConnection: OnConnection) {
    this.#onConnection = onConnection;
  }

  connectionOf({ request }: FlightCall): FlightConnection {
    const { session } = request.stream;
    const known = session && this.#connections.get(session);
    if (known !== undefined) return known;
    const connection = new FlightConnection();
    if (session === undefined || session.destroyed) connection.isGone = true;
    else {
      this.#connections.set(session, connection);
      this.#onConnection(session, () => [...connection.held.values()].some(({ isInUse }) => isInUse));
      session.once("close", () => this.#end(connection));
    }
    return connection;
  }

  add(item: Held, call: FlightCall): Uint8Array {
    const handle = randomBytes(HANDLE_BYTES);
    const connection = this.connectionOf(call);
    const name = nameOf(handle);
    connection.held.set(name, item);
    this.#holders.set(name, connection);
    if (connection.isGone) this.#leave(connection);
    return handle;
  }

  /**
   * @param kind the class of the resource
   * @returns the resource, and the connection that owns it
   * @throws FlightError `KHONSU_FLIGHT_UNKNOWN`
   */
  get<T extends Held>(
    handle: Uint8Array,
    kind: abstract new (...args: never) => T,
    call: FlightCall,
  ): readonly [item: T, holder: FlightConnection] {
    const name = nameOf(handle);
    let holder = this.#holders.get(name);
    const item = holder?.held.get(name);
    if (holder === undefined || !(item instanceof kind))
      throw new FlightError(
        "KHONSU_FLIGHT_UNKNOWN",
        "The server has nothing under this handle: it was closed, or the client's connection was closed",
      );
    if (holder.isGone) holder = this.#adopt(holder, this.connectionOf(call));
    return [item, holder];
  }

  delete(handle: Uint8Array): void {
    this.#forget(nameOf(handle));
  }

  /** Moves the resources of an ended connection to the client's new one. */
  #adopt(former: FlightConnection, connection: FlightConnection): FlightConnection {
    if (connection.isGone) return former;
    for (const [name, item] of former.held) {
      connection.held.set(name, item);
      this.#holders.set(name, connection);
      this.#orphans.delete(name);
    }
    former.held.clear();
    return connection;
  }

  #end(connection: FlightConnection): void {
    connection.isGone = true;
    this.#leave(connection);
  }

  #leave({ held }: FlightConnection): void {
    for (const [name, item] of held) {
      if (item.onGone()) this.#orphans.add(name);
      else this.#forget(name);
    }
    for (const name of this.#orphans) {
      if (this.#orphans.size <= ORPHANS_MAX) break;
      this.#forget(name);
    }
  }

  #forget(name: string): void {
    this.#holders.get(name)?.held.delete(name);
    this.#holders.delete(name);
    this.#orphans.delete(name);
  }
}

/**
 * The map key of a handle. One extra byte keeps an overlong handle from matching, without copying all of it.
 */
function nameOf(handle: Uint8Array): string {
  return Buffer.from(handle.subarray(0, HANDLE_BYTES + 1)).toString("latin1");
}
