/** The sizes and limits that all members of a store agree on. `SharedOpenOptions` describes them. */
export interface Layout {
  readonly maxThreads: number;
  readonly logBytes: number;
  readonly maxLagBytes: number;
  readonly maxCommitBytes: number;
}
