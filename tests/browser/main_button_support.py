"""A script that asks the console for the main button and the headline of each record."""

MAIN_BUTTONS = """async (cases) => {
  const modules = ["screens/index", "screens/records/profiles", "core/session"];
  const [, { actionsOf, profileOf }, { session }] = await Promise.all(modules.map((name) => import(`./${name}.js`)));
  return cases.map(([caller, item]) => {
    session.value.caller = caller;
    return [actionsOf(item).main?.kind.split(".")[1] ?? null, profileOf(item.contract).headline(item)];
  });
}"""
