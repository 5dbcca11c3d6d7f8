# The MD5 of a GridFS file, and what an API version promises.
given fs.chunks
  { _id: 1, files_id: 7, n: 1, data: { $binary: { base64: "Yw==", subType: "00" } } }
  { _id: 2, files_id: 7, n: 0, data: { $binary: { base64: "YWI=", subType: "00" } } }
  { _id: 3, files_id: 8, n: 1, data: { $binary: { base64: "YWI=", subType: "00" } } }
when { createIndexes: "fs.chunks", indexes: [{ key: { files_id: 1, n: 1 }, name: "chunks" }] }
then { ok: 1 }
when { filemd5: 7, root: "fs" }
then { numChunks: 2, md5: "900150983cd24fb0d6963f7d28e17f72" }
when { filemd5: 99 }
then { numChunks: 0, md5: "d41d8cd98f00b204e9800998ecf8427e" }
when { filemd5: 8 }
fails Location10040
when { createIndexes: "fs.chunks", indexes: [{ key: { x: 1 }, name: "x_1", sparse: true }] }
then { ok: 1 }
when { validateDBMetadata: 1, db: "spec_command_files", apiParameters: { version: "1", strict: true, deprecationErrors: true } }
then { apiVersionErrors: [{ ns: "spec_command_files.fs.chunks", code: 323, codeName: "APIStrictError", errmsg: "The index with name x_1 is not allowed in API version 1." }] }
when { validateDBMetadata: 1, db: "spec_command_files", apiParameters: { version: "1", strict: false, deprecationErrors: true } }
then { apiVersionErrors: [] }
when { validateDBMetadata: 1 }
fails IDLFailedToParse
