const assert = require("node:assert/strict");

const collections = [
  { slug: "users", auth: true, fields: [{ name: "posts", type: "join", collection: "posts", on: "author" }] },
  {
    slug: "posts",
    versions: { drafts: true },
    fields: [
      { name: "title", type: "text", localized: true },
      { name: "rank", type: "number", index: true },
      { name: "at", type: "point" },
      { name: "author", type: "relationship", relationTo: "users" },
    ],
  },
];

require("./scenario.cjs")(["posts", "_posts_versions"], async (url) => {
  const { buildConfig, getPayload } = await import("payload");
  const { mongooseAdapter } = await import("@payloadcms/db-mongodb");
  const payload = await getPayload({
    config: buildConfig({
      collections,
      secret: "secret",
      telemetry: false,
      typescript: { autoGenerate: false },
      localization: { locales: ["en", "de"], defaultLocale: "en" },
      db: mongooseAdapter({ url, ensureIndexes: true }),
    }),
  });
  const collection = "posts";
  const ranks = async (query) => (await payload.find({ collection, ...query })).docs.map((post) => post.rank);

  const account = { collection: "users", data: { email: "ada@example.com", password: "secret" } };
  const author = (await payload.create(structuredClone(account))).id;
  await assert.rejects(payload.create(structuredClone(account)), { name: "ValidationError" });
  assert.ok((await payload.login(account)).token);
  for (let rank = 1; rank <= 20; rank++) {
    await payload.create({
      collection,
      data: { title: `post ${rank}`, rank, author, at: [rank, 0], _status: "published" },
    });
  }
  const { id } = await payload.create({ collection, data: { title: "no location", rank: 0, _status: "published" } });

  assert.deepEqual(
    await ranks({ where: { "author.email": { like: "ADA" } }, sort: "-rank", limit: 2, page: 2 }),
    [18, 17],
  );
  assert.deepEqual(await ranks({ where: { at: { near: [4.2, 0, 150000] } } }), [4, 5, 3]);
  const joined = await payload.findByID({
    collection: "users",
    id: author,
    joins: { posts: { sort: "rank", limit: 2, count: true } },
  });
  assert.deepEqual([joined.posts.totalDocs, ...joined.posts.docs.map((post) => post.rank)], [20, 1, 2]);

  await payload.update({ collection, id, locale: "de", draft: true, data: { title: "Entwurf" } });
  const german = { locale: "de", where: { title: { equals: "Entwurf" } } };
  assert.deepEqual([await ranks(german), await ranks({ ...german, draft: true })], [[], [0]]);
  assert.equal((await payload.findVersions({ collection, where: { parent: { equals: id } } })).totalDocs, 2);
  assert.deepEqual((await payload.delete({ collection, where: { rank: { greater_than: 5 } } })).errors, []);
  assert.equal((await payload.count({ collection })).totalDocs, 6);
});
