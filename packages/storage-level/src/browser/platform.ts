/** The browser APIs that the storage uses. The package is compiled without the types of the DOM. */

export interface BrowserNavigator {
  /** Only secure origins have these two APIs. */
  readonly locks?: {
    request(name: string, options: { signal: AbortSignal }, hold: () => Promise<void>): Promise<void>;
  };
  readonly storage?: {
    estimate?(): Promise<{ readonly usage?: number; readonly quota?: number }>;
    /** A worker lacks it. */
    persist?(): Promise<boolean>;
  };
}

export interface IndexedDatabase {
  onversionchange: (() => void) | null;
  close(): void;
  transaction(
    store: string,
    mode: "readwrite",
    options: { durability: "strict" | "relaxed" },
  ): IndexedTransaction;
}

export interface IndexedTransaction {
  readonly error: Error | null;
  oncomplete: (() => void) | null;
  onabort: (() => void) | null;
  objectStore(name: string): { put(value: Uint8Array, key: Uint8Array): void; delete(key: Uint8Array): void };
  commit(): void;
  abort(): void;
}

export function browserNavigator(): BrowserNavigator {
  return (globalThis as { readonly navigator?: BrowserNavigator }).navigator ?? {};
}
