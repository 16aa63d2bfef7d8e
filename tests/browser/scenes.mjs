// Stories about the console's modules without a browser: node scenes.mjs NAME. Prints what came of it, as JSON.
//
// The gateway and the browser's store are made up: `answers` has for each path a function that gives the answer.
const answers = {};
const stores = { keys: new Map(), outbox: new Map(), drafts: new Map() };
const asked = [];

globalThis.localStorage = { getItem: () => null, setItem: () => null };
globalThis.document = { documentElement: {} };
globalThis.addEventListener = () => null;
if (!globalThis.navigator) globalThis.navigator = { language: "en" };
globalThis.fetch = async (url, options) => {
  asked.push(url.pathname + url.search);
  const name = Object.keys(answers).find((each) => url.pathname.endsWith(each));
  return name ? answers[name](url.searchParams, options) : new Response("{}", { status: 404 });
};

// As much of IndexedDB as store.js uses; what `isRefused` says is refused ends its transaction.
let isRefused = () => false;
const request = (work) => {
  const made = {};
  setTimeout(() => {
    made.result = work();
    made.onsuccess?.();
  });
  return made;
};
globalThis.indexedDB = {
  open: () =>
    request(() => ({
      transaction: (name) => {
        const transaction = {
          objectStore: () => {
            const does = (work, value) => {
              const made = {};
              setTimeout(() => {
                if (isRefused(value)) {
                  transaction.error = new Error("the file cannot be read");
                  return transaction.onabort();
                }
                made.result = work(stores[name]);
                return transaction.oncomplete();
              });
              return made;
            };
            return {
              get: (key) => does((all) => structuredClone(all.get(key))),
              getAll: () => does((all) => [...all.values()]),
              put: (value, key) => does((all) => void all.set(key, structuredClone(value)), value),
              delete: (key) => does((all) => void all.delete(key)),
            };
          },
        };
        return transaction;
      },
    })),
};

const json = (document, status = 200) => new Response(JSON.stringify(document), { status });
const load = (name) => import(`../../api/console/${name}.js`);
const moment = () =>
  new Promise((done) => {
    setTimeout(done, 20);
  });

const SCENES = {
  // The answer about one movement comes when the page of another is open already.
  async stories() {
    const { signStatement, makeKey } = await load("signing");
    const { story } = await load("movement");
    const key = await makeKey("kz/truck/t-001", "kz-kgd");
    const event = async (subject) => {
      const { raw, id } = await signStatement(key, "escort.position", subject, { about: subject });
      return `id: 1\nevent: statement\ndata: ${JSON.stringify({ index: 1, id, statement: Buffer.from(raw).toString("base64") })}\n\n: final up to 2\nid: 2\n\n`;
    };
    const texts = { one: await event("one"), other: await event("other") };
    let goOn;
    const held = new Promise((done) => {
      goOn = done;
    });
    answers["/v1/events"] = async (query) => {
      if (query.get("subject") === "one") await held;
      return new Response(texts[query.get("subject")]);
    };
    const late = story("one");
    await moment();
    const other = await story("other");
    goOn();
    const about = (events) => events.map(({ payload }) => payload.get("about"));
    return { late: about(await late), other: about(other), again: about(await story("one")) };
  },

  // Two tabs of one person, when the registrar has just enrolled the next key.
  async tabs() {
    const { keepKey, makeKey, NEXT, takeNextKey } = await load("signing");
    const { keyInUse } = await load("keys");
    await keepKey(await makeKey("kz-kgd/old", "kz-kgd"));
    const next = await makeKey("kz-kgd/new", "kz-kgd");
    await keepKey(next, NEXT);
    answers["/v1/participants/kz-kgd/new"] = () => json({ record: {} });
    const both = await Promise.all([keyInUse(), keyInUse()]);
    const taken = await takeNextKey();
    return [...both, taken, await keyInUse()]
      .map((key) => key?.participant ?? null)
      .concat((await keyInUse(taken)) === taken);
  },

  // A draft that cannot be kept once, as its photo is gone.
  async drafts() {
    const { draftOf } = await load("store");
    const failed = [];
    isRefused = (value) => value?.photo === "gone";
    const draft = draftOf("escort.resume/one", (error) => failed.push(error.message));
    await draft.keep({ photo: "gone" });
    await draft.keep({ photo: "another" });
    const kept = [...stores.drafts.values()];
    await draft.drop();
    return { failed, kept, left: stores.drafts.size };
  },

  // A look-up whose first page has only what is others'.
  async search() {
    const { search } = await load("finding");
    answers["/v1/lookup"] = (query) =>
      json(query.get("cursor") ? { found: [{ subject: "one" }], next: null } : { found: [], next: "more" });
    return (await search.load(["kz/terminal/bakhty"])).found;
  },

  // The gateway was away when it was asked where a post stands.
  async posts() {
    const { findPosts, whereabouts } = await load("track");
    const answered = [json({}, 503), json({ latitude_udeg: 46_700_000, longitude_udeg: 82_800_000 })];
    answers["/v1/reference/unlocode/CNBKT"] = () => answered.shift();
    const position = { latitude_udeg: 46_600_000, longitude_udeg: 82_800_000, at_ms: 1 };
    const truck = { position, state: "started", exit_post: "CNBKT", entry_post: "CNBKT", route: [] };
    const told = [];
    for (let turn = 0; turn < 3; turn++) {
      await findPosts(truck);
      told.push(whereabouts(truck) !== "");
    }
    return told;
  },

  // The line held up what was signed: the gateway has not seen it.
  async held() {
    const { submit, entries } = await load("outbox");
    const { makeKey } = await load("signing");
    answers["/v1/statements"] = () => json({ type: "urn:comity:problem:body-too-slow" }, 408);
    await submit(await makeKey("kz-kgd/officer", "kz-kgd"), "escort.resume", "one", {});
    await moment();
    return [asked.length > 0, (await entries())[0].state];
  },
};

process.stdout.write(JSON.stringify(await SCENES[process.argv[2]]()), () => process.exit());
