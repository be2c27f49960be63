/** The operations of one atomic write to LevelDB, in their order. */

export type BatchOperation =
  | { readonly type: "put"; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: "del"; readonly key: Uint8Array };

export class WriteBatch {
  readonly operations: BatchOperation[] = [];

  put(key: Uint8Array, value: Uint8Array): void {
    this.operations.push({ type: "put", key, value });
  }

  delete(key: Uint8Array): void {
    this.operations.push({ type: "del", key });
  }
}
