// Drives the page as a person does: puts files into it and reads what it shows. Reports to the test's own server.
const frame = document.getElementById("page");
const bytes = (text) => Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
const pause = () =>
  new Promise((resolve) => {
    setTimeout(resolve, 20);
  });

async function until(holds) {
  while (!holds()) await pause();
}

function drop(files) {
  const { DataTransfer, File, Event } = frame.contentWindow;
  const transfer = new DataTransfer();
  for (const [name, content] of files)
    transfer.items.add(new File([content], name, { type: name.endsWith(".png") ? "image/png" : "" }));
  const input = frame.contentDocument.getElementById("files");
  input.files = transfer.files;
  input.dispatchEvent(new Event("change"));
}

async function one({ name, policy, file, statement, now }) {
  frame.contentWindow.Date.now = () => now * 1000;
  const page = frame.contentDocument;
  page.getElementById("reports").replaceChildren();
  page.getElementById("trouble").textContent = "";
  page.getElementById("forget").click();
  drop([["kz.policy", bytes(policy)]]);
  await until(
    () =>
      page.getElementById("policy").textContent.startsWith("kz.policy") || page.getElementById("trouble").textContent,
  );
  if (page.getElementById("trouble").textContent)
    return { holds: false, checks: ["policy"], trouble: page.getElementById("trouble").textContent };
  drop([[name, bytes(file)], ...(statement === null ? [] : [[name.replace(/\.[^.]*$/, ".cose"), bytes(statement)]])]);
  // What the file is about may be a proof by itself, and have a report of its own.
  const find = () =>
    [...page.querySelectorAll(".report")].find((each) =>
      each.querySelector(".file").textContent.startsWith(`${name}: `),
    );
  await until(find);
  const report = find();
  return {
    holds: report.querySelector(".checks .verdict:not(.holds)") === null,
    isGreen: report.classList.contains("holds"),
    answers: [...report.querySelectorAll(".answers strong")].map((each) => each.textContent),
    isFolded: !report.querySelector(".checks").parentElement.open,
    summary: report.querySelector(".summary")?.textContent ?? "",
    checks: [...report.querySelectorAll(".checks .verdict")].map((each) => each.textContent),
    notChecked: report.querySelectorAll("details:last-of-type li").length,
    raw: /[\x1b\u202e]/.test(report.textContent),
    wide: page.documentElement.scrollWidth > frame.clientWidth,
  };
}

// What is shown after files were dropped in one go: reports, trouble, and the policy in force.
async function together(files) {
  const page = frame.contentDocument;
  page.getElementById("reports").replaceChildren();
  page.getElementById("trouble").textContent = "";
  drop(files);
  await until(() => page.querySelector(".report .checks") || page.getElementById("trouble").textContent);
  const authentic = [...page.querySelectorAll(".report .answers dd:first-of-type")].map(
    (each) => each.textContent.split(".")[0],
  );
  return {
    authentic,
    trouble: page.getElementById("trouble").textContent,
    policy: page.getElementById("policy").textContent,
  };
}

// What is said of a file of which there is nothing to report.
async function refused({ name, file }) {
  const page = frame.contentDocument;
  page.getElementById("forget").click();
  const { authentic, trouble } = await together([[name, bytes(file)]]);
  return [authentic.length, trouble];
}

// Somebody shows a file with a policy of his own, by which it holds.
async function brought({ name, policy, foreign, file, now }) {
  frame.contentWindow.Date.now = () => now * 1000;
  const page = frame.contentDocument;
  const [theirs, shown] = [
    ["carrier.policy", bytes(foreign)],
    [name, bytes(file)],
  ];
  page.getElementById("forget").click();
  const first = await together([theirs, shown]);
  drop([["kz.policy", bytes(policy)]]);
  await until(() => page.getElementById("policy").textContent.startsWith("kz.policy"));
  const second = await together([theirs, shown]);
  const own = await together([["kz.policy", bytes(policy)], shown]);
  page.getElementById("forget").click();
  drop([theirs]);
  await until(() => page.getElementById("policy").textContent.startsWith("carrier.policy"));
  const believed = await together([shown]);
  page.getElementById("forget").click();
  await together([shown]);
  const afterwards = await together([["kz.policy", bytes(policy)]]);
  return { first, second, own, believed, afterwards };
}

async function scanned({ policy, picture, now }) {
  frame.contentWindow.Date.now = () => now * 1000;
  frame.contentDocument.getElementById("forget").click();
  drop([["kz.policy", bytes(policy)]]);
  await until(() => frame.contentDocument.getElementById("policy").textContent.startsWith("kz.policy"));
  return together([["code.png", bytes(picture)]]);
}

async function remembered() {
  const page = frame.contentDocument;
  page.getElementById("remember").click();
  frame.contentWindow.location.reload();
  await until(() => frame.contentDocument !== page && frame.contentDocument?.documentElement?.dataset.ready);
  const kept = frame.contentDocument.getElementById("policy").textContent;
  frame.contentDocument.getElementById("forget").click();
  return {
    kept,
    after: frame.contentDocument.getElementById("policy").textContent,
    stored: frame.contentWindow.localStorage.getItem("comity.policy"),
  };
}

async function spoken() {
  const page = frame.contentDocument;
  const select = page.getElementById("language");
  const titles = {};
  for (const { value } of select.options) {
    select.value = value;
    select.dispatchEvent(new frame.contentWindow.Event("change"));
    titles[value] = [page.title, page.getElementById("policy").textContent];
  }
  return titles;
}

async function run() {
  await until(() => frame.contentDocument?.documentElement?.dataset.ready);
  localStorage.clear();
  const before = frame.contentDocument.getElementById("trouble").textContent;
  const reports = [];
  for (const each of await (await fetch("cases.json")).json()) reports.push(await one(each));
  const refusals = {};
  for (const each of await (await fetch("refused.json")).json()) refusals[each.name] = await refused(each);
  const broughtAlong = await brought(await (await fetch("brought.json")).json());
  const fromCode = await scanned(await (await fetch("scanned.json")).json());
  return { before, reports, refusals, broughtAlong, fromCode, remembered: await remembered(), spoken: await spoken() };
}

const found = await run().catch((error) => ({ error: `${error} ${error.stack}` }));
await fetch("report", { method: "POST", body: JSON.stringify(found) });
