// Starts Swagger UI. This is a classic script, because a sandboxed page may not load its gateway's modules.

(() => {
  const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

  function load(path) {
    return new Promise((resolve, reject) => {
      const script = Object.assign(document.createElement("script"), { src: path, onload: resolve });
      script.onerror = () => reject(new Error(`${path} could not be loaded`));
      document.head.append(script);
    });
  }

  /** Keeps the operations that have every word. The viewer's own filter looks only at the names of groups. */
  function search(groups, phrase) {
    const words = phrase.toLowerCase().split(/\s+/);
    const shown = new Set();
    const matches = (entry, group) => {
      const operation = entry.get("operation");
      const about = operation.get("description").split("```")[0];
      const names = [group, entry.get("method"), entry.get("path"), operation.get("operationId")];
      const text = [...names, operation.get("summary"), about].join(" ").toLowerCase();
      const isMatch = !shown.has(entry.get("id")) && words.every((word) => text.includes(word));
      if (isMatch) shown.add(entry.get("id"));
      return isMatch;
    };
    return groups
      .map((group, name) => group.update("operations", (all) => all.filter((entry) => matches(entry, name))))
      .filter((group) => group.get("operations").size > 0);
  }

  /** A role's operations are in the order in which it needs them. */
  function inOrderOfUse(group) {
    const order = group.getIn(["tagDetails", "x-order"]);
    const place = (entry) => order.indexOf(entry.getIn(["operation", "operationId"]));
    return order ? group.update("operations", (all) => all.sortBy(place)) : group;
  }

  /** Takes the place of the viewer's heading, because the page has its own. */
  function rulesAndContents(system) {
    const { createElement } = system.React;
    const { info, tags } = /** @type {any} */ (globalThis).apiDescription;
    const rules = createElement(
      "details",
      { id: "rules" },
      createElement("summary", null, "Tokens, and the rules of all operations"),
      createElement(system.getComponent("Markdown", true), { source: info.description.replace(/(?<=.)\n(?=.)/g, " ") }),
    );
    const button = (name, target) =>
      createElement("button", { key: name, onClick: () => document.querySelector(target)?.scrollIntoView() }, name);
    const groups = tags.map(({ name }) => button(name, `#operations-tag-${name}`));
    const label = { id: "groups", "aria-label": "Groups of operations" };
    const contents = createElement("nav", label, groups, button("schemas", "section.models"));
    return createElement("div", { className: "guide" }, rules, contents);
  }

  /** The viewer's own list has only the rows on the screen, which hides the others from links and the browser's search. */
  function operationList(props, { createElement }) {
    const [Group, Operation] = [props.getComponent("OperationTag"), props.getComponent("OperationContainer", true)];
    const groups = props.specSelectors.taggedOperations();
    if (groups.size === 0) return createElement("p", { className: "guide" }, "No operation has all these words.");
    const row = (tag, op) => {
      const [path, method] = [op.get("path"), op.get("method")];
      const specPath = props.Im.List(["paths", path, method]);
      return createElement(Operation, { key: op.get("id"), specPath, op, path, method, tag });
    };
    const section = ([tag, tagObj]) => {
      const rows = tagObj.get("operations").map((op) => row(tag, op));
      return createElement(Group, { ...props, key: tag, tag, tagObj, specUrl: "" }, rows.toArray());
    };
    return createElement("div", null, groups.entrySeq().map(section).toArray());
  }

  function adaptations(system) {
    const { createElement } = system.React;
    const groups = (original) => (state) => original(state).map(inOrderOfUse);
    return {
      fn: { opsFilter: search },
      statePlugins: { spec: { wrapSelectors: { taggedOperations: groups } } },
      components: {
        InfoContainer: () => rulesAndContents(system),
        operations: (props) => operationList(props, system.React),
        // A token is of no use where no call is made.
        AuthorizeBtnContainer: () => null,
        authorizeOperationBtn: () => createElement("span", { className: "needs-token" }, "token"),
        FilterContainer: () =>
          createElement("input", {
            id: "search",
            type: "search",
            placeholder: "Search by path or words, such as: proof",
            "aria-label": "Search the operations",
            onChange: (event) => system.layoutActions.updateFilter(event.target.value),
          }),
      },
    };
  }

  async function start() {
    byId("gateway").textContent = `GATEWAY=${new URL(".", location.href).href.replace(/\/$/, "")}`;
    // Outside the sandbox, the viewer could use the keys that the console keeps in this browser.
    if (globalThis.origin !== "null") throw new Error("a proxy has removed the header Content-Security-Policy");
    byId("status").textContent = "Loading the operations…";
    await Promise.all([load("docs/vendor/swagger-ui.js"), load("docs/description.js")]);
    const { SwaggerUIBundle, apiDescription } = /** @type {any} */ (globalThis);
    SwaggerUIBundle({
      domNode: byId("viewer"),
      spec: apiDescription,
      plugins: [adaptations],
      deepLinking: true,
      filter: true,
      supportedSubmitMethods: [],
      validatorUrl: null,
      defaultModelsExpandDepth: 0,
    });
    byId("status").textContent = "";
  }

  start().catch((error) => {
    byId("status").textContent = `The operations are not shown: ${error.message}. They are all in openapi.json.`;
  });
})();
