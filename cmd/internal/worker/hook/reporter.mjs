// A reporter for Vitest and Jest that passes the result of each test to hearsay. runners.cjs adds it to the command line.
import { stripVTControlCharacters } from "node:util";

const { record, recordViteScripts, uniqueName } = process[Symbol.for("hearsay.reporter")];

// visit takes a file, a group or a test, and functions that return the children and the result of one.
function visit(task, name, childrenOf, resultOf) {
  const children = childrenOf(task);
  if (!children) return record({ result: { test: name, ...resultOf(task) } });
  for (const child of children) visit(child, `${name} > ${uniqueName(child, children)}`, childrenOf, resultOf);
}

export default class {
  onInit(vitest) {
    this.vitest = vitest;
  }

  // Vitest 3 and later call this method.
  onTestRunEnd(modules) {
    this.reported = true;
    for (const project of this.vitest.projects) recordViteScripts(project.vite);
    const resultOf = (test) => ({ state: test.result().state, error: test.result().errors?.[0]?.message });
    for (const module of modules) visit(module, module.moduleId, (task) => task.children?.array(), resultOf);
  }

  // Jest calls this one. The name of a test is that of expect.getState().
  onTestResult(_, { testFilePath, testResults }) {
    for (const { fullName, status, failureMessages } of testResults ?? []) {
      const error = stripVTControlCharacters(failureMessages[0] ?? "").split("\n    at ")[0];
      record({ result: { test: `${testFilePath} > ${fullName}`, state: status, error } });
    }
  }

  // Vitest 1 and 2 call this one.
  onFinished(files = []) {
    if (this.reported) return;
    const states = { pass: "passed", fail: "failed" };
    const resultOf = ({ result }) => ({ state: states[result?.state] ?? "skipped", error: result?.errors?.[0]?.message });
    for (const file of files) visit(file, file.filepath, (task) => task.tasks, resultOf);
  }
}
