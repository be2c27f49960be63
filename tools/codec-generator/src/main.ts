/**
 * A plugin of `buf generate`. For each message it writes a type and a codec that reads and writes plain
 * objects directly, with numbers instead of bigints. proto/khonsu/codec.proto explains the options.
 */
import { buffer } from "node:stream/consumers";
import { create, createFileRegistry, fromBinary, toBinary } from "@bufbuild/protobuf";
import {
  CodeGeneratorRequestSchema,
  CodeGeneratorResponse_Feature,
  CodeGeneratorResponseSchema,
  FileDescriptorSetSchema,
} from "@bufbuild/protobuf/wkt";
import { moduleOf } from "./module.ts";
import { Schema } from "./schema.ts";

const request = fromBinary(CodeGeneratorRequestSchema, await buffer(process.stdin));
const registry = createFileRegistry(create(FileDescriptorSetSchema, { file: request.protoFile }));
const schema = new Schema(registry);
const response = create(CodeGeneratorResponseSchema, {
  supportedFeatures: BigInt(CodeGeneratorResponse_Feature.PROTO3_OPTIONAL),
  file: request.fileToGenerate.map((name) => moduleOf(schema, registry.getFile(name)!)),
});
process.stdout.write(toBinary(CodeGeneratorResponseSchema, response));
