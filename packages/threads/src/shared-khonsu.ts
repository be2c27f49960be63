/** The class that applications open and join. All data methods are those of the embedded store. */
import { Khonsu, KhonsuError, type OpenOptions } from "@khonsu/core";
import { refuseUnknownOptions } from "@khonsu/core/platform";
import { checkLimits, loadStore, OPEN_OPTIONS, withUniformIndexTypes } from "@khonsu/core/replication";
import { AbortScope } from "@khonsu/core/transactions";
import { storeClosed } from "./errors.ts";
import {
  checkHandle,
  handleOf,
  type JoinOptions,
  layoutOf,
  type SharedHandle,
  type SharedOpenOptions,
} from "./handle.ts";
import { Membership } from "./log/membership.ts";
import { SharedMemory } from "./log/shared-memory.ts";
import { ThreadReplica } from "./replica/replica.ts";
import { failureIn, publishingStorage, RemoteStorage } from "./replica/storages.ts";

const SHARED_OPTIONS = [...OPEN_OPTIONS, "maxThreads", "logBytes", "maxLagBytes", "maxCommitBytes"];
const JOIN_OPTIONS = [...OPEN_OPTIONS, "timeout", "signal"];

export class SharedKhonsu extends Khonsu {
  /** Pass it to other threads, which call `SharedKhonsu.join` with it. */
  readonly handle: SharedHandle;

  private constructor(replica: ThreadReplica, options: OpenOptions, handle: SharedHandle) {
    super(replica, options);
    this.handle = handle;
  }

  /**
   * Opens a store that other threads can join. This thread owns the storage, and its `close` ends the store
   * for all threads.
   *
   * @example
   * ```ts
   * await using db = await SharedKhonsu.open();
   * const worker = new Worker("./worker.js", { workerData: db.handle });
   * ```
   * @throws KhonsuError as `Khonsu.open`.
   */
  static override async open(options: SharedOpenOptions = {}): Promise<SharedKhonsu> {
    refuseUnknownOptions("open", options, SHARED_OPTIONS);
    const memory = new SharedMemory(layoutOf(options));
    const handle = handleOf(memory.buffer, memory.layout, options);
    const storage = options.storage && publishingStorage(withUniformIndexTypes(options.storage), memory);
    const own = { ...options, storage };
    const loaded = await loadStore(own);
    return new SharedKhonsu(
      new ThreadReplica(own, loaded, await Membership.open(handle.id, memory)),
      own,
      handle,
    );
  }

  /**
   * Joins the store of `handle`. Another member sends the data when it next begins a transaction or returns
   * to its event loop. `close` leaves the store, which stays open for the other threads.
   *
   * @example
   * ```ts
   * await using db = await SharedKhonsu.join(workerData);
   * ```
   * @throws KhonsuError `KHONSU_STORE_CLOSED`, `KHONSU_STORAGE_FAILED`, `KHONSU_TOO_MANY_THREADS`,
   *   `KHONSU_TIMEOUT`, `KHONSU_ABORTED`, `KHONSU_INVALID_OPTION`.
   */
  static async join(handle: SharedHandle, options: JoinOptions = {}): Promise<SharedKhonsu> {
    checkHandle(handle);
    refuseUnknownOptions("join", options, JOIN_OPTIONS);
    checkLimits(options);
    if ((options as OpenOptions).storage !== undefined) {
      throw new KhonsuError(
        "KHONSU_INVALID_OPTION",
        "Only the thread that opens a store can give it a storage",
      );
    }
    const memory = new SharedMemory(handle.layout, handle.buffer);
    const ended = memory.isClosed ? storeClosed("Cannot join the store: it is closed") : failureIn(memory);
    if (ended !== undefined) throw ended;
    const given = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
    const storage = handle.storage && new RemoteStorage(memory, handle.storage.takesDefinitions);
    const own: OpenOptions = { ...handle.defaults, ...given, storage };
    const replica = new ThreadReplica(own, await loadStore(own), await Membership.join(handle.id, memory));
    try {
      using abort = new AbortScope(replica.runtime, options.signal, options.timeout);
      await abort.race(replica.whenLoaded());
      if (replica.stopped !== undefined) throw replica.stopped;
    } catch (error) {
      await replica.close();
      throw error;
    }
    return new SharedKhonsu(replica, own, handle);
  }
}
