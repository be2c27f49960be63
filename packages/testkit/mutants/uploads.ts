// Mutants that drop the rules of docs/internals/spec/uploads.md one at a time. `pnpm test:long
// mutants/uploads` runs the tests of uploads in the simulator over each one.

import { type Mutant, type MutantSuite, vitestTrial } from "../src/mutants/mutant.ts";

const cluster = (file: string) => `packages/cluster/src/${file}`;

const mutants: readonly Mutant[] = [
  {
    name: "up-1-repeated",
    description: "A piece that arrives twice is counted twice.",
    file: cluster("shard/uploads/uploads.ts"),
    search: "    if (upload.pieces.has(piece)) return;\n",
    replace: "",
  },
  {
    name: "up-1-checkpoint",
    description: "A checkpoint leaves out the pieces.",
    file: cluster("shard/state-machine.ts"),
    search: "uploads: pieces.length === 0 ? undefined : pieces,",
    replace: "uploads: undefined,",
  },
  {
    name: "up-2-hash",
    description: "The hash of an upload is not compared.",
    file: cluster("shard/uploads/uploads.ts"),
    search: "hashOfUpload(pieces.map((each) => each.hash)) === hash",
    replace: "hash >= 0",
  },
  {
    name: "up-3-prepared",
    description: "An upload is dropped although a prepared transaction refers to it.",
    file: cluster("shard/state-machine.ts"),
    search: "if (!this.isUploadHeld(upload)) this.uploads.drop(upload);",
    replace: "this.uploads.drop(upload);",
  },
  {
    name: "up-3-refused",
    description: "A rejected commit drops its upload.",
    file: cluster("shard/state-machine.ts"),
    search: "installed !== undefined && request?.uploads",
    replace: "request?.uploads",
  },
  {
    name: "up-3-consumed",
    description: "A commit leaves its pieces in the shard.",
    file: cluster("shard/state-machine.ts"),
    search: "for (const { id } of request.uploads) this.#dropUpload(id);",
    replace: "",
  },
  {
    name: "up-4-abandoned",
    description: "The leader never drops an upload.",
    file: cluster("replica/uploads/upload-service.ts"),
    search: "now - renewedAt > this.#limits.timeoutMs",
    replace: "now < renewedAt",
  },
  {
    name: "up-4-renewal",
    description: "A renewal has no effect.",
    file: cluster("replica/uploads/upload-service.ts"),
    search: "this.#renewedAt.set(upload, runtime.now());",
    replace: "",
  },
  {
    name: "up-5-late",
    description: "The size that a client announces is ignored.",
    file: cluster("replica/uploads/upload-service.ts"),
    search: "Math.max(held + bytes, expectedBytes)",
    replace: "held + bytes",
  },
  {
    name: "up-6-gate",
    description: "A shard accepts pieces before all nodes support them.",
    file: cluster("replica/uploads/upload-service.ts"),
    search: 'throw new Error("Not all nodes are known to support uploads");',
    replace: "void 0;",
  },
  {
    name: "up-7-copies",
    description: "The parts of a write are copied into one stream, beside their log entries.",
    file: cluster("shard/uploads/uploads.ts"),
    search: "!isReplacing || hasDictionaries(schema)",
    replace: "true",
  },
  {
    name: "up-8-split",
    description: "The pieces stay in the source shard after their key has migrated.",
    file: cluster("session/uploads/uploader.ts"),
    search: "if (shard !== this.#shard) await this.#moveTo(shard);",
    replace: "",
  },
  {
    name: "up-8-merge",
    description: "A merged shard is removed with its pieces.",
    file: cluster("migration/growth/shard-removal.ts"),
    search: "if (machine.uploads.ids().length > 0) return;",
    replace: "",
  },
  {
    name: "up-8-empty-shard",
    description: "A shard without keys begins an upload.",
    file: cluster("replica/uploads/upload-service.ts"),
    search: "!migration.hasKeys && uploads.countOf(upload) === 0",
    replace: "false",
  },
  {
    name: "up-9-lease",
    description: "An upload does not renew the snapshot.",
    file: cluster("session/uploads/commit-uploads.ts"),
    search: "() => this.#tx.keepSnapshot()",
    replace: "() => {}",
  },
];

export const uploadsMutants: MutantSuite = {
  packages: ["cluster", "2pc", "core", "testkit", "paxos", "hash-ring"],
  trial: vitestTrial(10, { root: "cluster", args: "-t UP- simulated/uploads" }),
  mutants,
};
