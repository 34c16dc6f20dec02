// Reads the #XCE or #SBATCH lines at the top of a script into the fields of a REST submission.
// An option that the form cannot express is reported by name and never skipped. Pure.

/** @typedef {Record<string, any>} Submission */
/** @typedef {(text: string) => Submission} Reader Throws if the text is invalid. */

/** @param {RegExp} pattern @param {string} text @param {string} expected */
function matching(pattern, text, expected) {
  const match = pattern.exec(text);
  if (!match) throw new Error(`expected ${expected}`);
  return match;
}

/** @param {string} text */
const whole = (text) => Number(matching(/^[1-9]\d{0,8}$/, text, "a positive whole number")[0]);

/** @param {string} text */
function mebibytes(text) {
  const [, n, unit = "m"] = matching(
    /^(?=.*[1-9])(\d+(?:\.\d+)?)(?:([kmgt])(?:i?b)?)?$/i,
    text,
    "a size such as 512M or 2G",
  );
  return Math.ceil(Number(n) * 1024 ** ("kmgt".indexOf(unit.toLowerCase()) - 1));
}

/** A bare number is minutes for Slurm and seconds for XCE. @param {string} text @param {number} bareUnit */
function seconds(text, bareUnit) {
  const units = /^(?:(\d+)d)?(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)?$/.exec(text);
  if (units && text && bareUnit === 1)
    return [86400, 3600, 60, 1].reduce((sum, unit, i) => sum + unit * Number(units[i + 1] || 0), 0);
  const [, days, clock] = matching(
    /^(?:(\d+)-)?(\d+(?::\d+){0,2})$/,
    text,
    "a time such as 10:00 or 1-12:00:00",
  );
  const parts = clock.split(":").map(Number),
    scale = days || parts.length === 3 ? [3600, 60, 1] : parts.length === 2 ? [60, 1] : [bareUnit];
  return parts.reduce((sum, part, i) => sum + part * scale[i], 86400 * Number(days || 0));
}

/** @param {string} text */
const resources = (text) =>
  Object.fromEntries(
    text.split(",").map((one) => {
      const [, name, n = "1"] = matching(
        /^([a-z][\w.:-]*?)(?::(\d+))?$/i,
        one,
        "a resource such as gpu:2",
      );
      return [name, Number(n)];
    }),
  );

/** @param {string} field @param {(text: string) => any} parse @returns {Reader} */
const sets =
  (field, parse = String) =>
  (text) => ({ [field]: parse(text) });

/** The options with a value, by all of their spellings. @type {Record<string, Reader>} */
const COMMON = {
  "-N --nodes": sets("nodes", whole),
  "-a --array": sets("array"),
  "-i --input": sets("stdin_path"),
  "-o --output": sets("stdout_path"),
  "-e --error": sets("stderr_path"),
  "--gres": sets("gres", resources),
  "--gpus-per-task": sets("task_gres", (text) => resources(`gpu:${text}`)),
  "--comment": sets("comment"),
  "--reservation": sets("reservation"),
};

/** @type {Record<string, { command: string, base: Submission, options: Record<string, Reader>, flags: Record<string, Submission> }>} */
const DIALECTS = {
  "#XCE": {
    command: "xce submit",
    base: {},
    options: {
      ...COMMON,
      "-n --name": sets("name"),
      "-q --queue": sets("queue"),
      "-c --cpus": sets("cpus", whole),
      "--tasks": sets("ntasks", whole),
      "--tasks-per-node": sets("tasks_per_host", whole),
      "-m --memory": sets("memory_mb", mebibytes),
      "--memory-per-cpu": sets("memory_per_cpu_mb", mebibytes),
      "-t --time": sets("time_limit_s", (text) => seconds(text, 1)),
      "-D --workdir": sets("work_dir"),
      "--account": sets("account"),
      "--qos": sets("qos"),
      "--features": sets("features"),
      "--license": sets("licenses", resources),
      "--retries": sets("retries", whole),
    },
    flags: {
      "--requeue": { requeue: true },
      "--hold": { hold: true },
      "--exclusive": { exclusive: true },
    },
  },
  "#SBATCH": {
    command: "sbatch",
    base: { slurm_variables: true, must_fit: true, create_output_dirs: true },
    options: {
      ...COMMON,
      "-J --job-name": sets("name"),
      "-p --partition": sets("queue"),
      "-c --cpus-per-task": sets("cpus", whole),
      "-n --ntasks": sets("ntasks", whole),
      "--ntasks-per-node": sets("tasks_per_host", whole),
      "--gpus-per-node": sets("gres", (text) => resources(`gpu:${text}`)),
      "--mem": sets("memory_mb", mebibytes),
      "--mem-per-cpu": sets("memory_per_cpu_mb", mebibytes),
      "-t --time": sets("time_limit_s", (text) => seconds(text, 60)),
      "-D --chdir": sets("work_dir"),
      "-A --account": sets("account"),
      "-q --qos": sets("qos"),
      "-C --constraint": sets("features"),
      "-L --licenses": sets("licenses", resources),
    },
    flags: {
      "--requeue": { requeue: true },
      "--no-requeue": { requeue: false, never_again: true },
      "--hold": { hold: true },
      "-H": { hold: true },
      "--exclusive": { exclusive: true, whole_hosts: true },
    },
  },
};

/** Splits a line like a shell, up to a comment. @param {string} line */
function wordsOf(line) {
  const words = [];
  for (const [word] of line.matchAll(/(?:"[^"]*"|'[^']*'|[^\s"'])+|["']/g)) {
    if (word.startsWith("#")) break;
    if (word === '"' || word === "'") throw new Error("a quote is not closed");
    words.push(word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"));
  }
  return words;
}

/** @param {string} line @param {(typeof DIALECTS)[string]} dialect @param {Submission} settings */
function readLine(line, { command, options, flags }, settings) {
  const words = wordsOf(line);
  for (let word; (word = words.shift()) !== undefined;) {
    if (Object.hasOwn(flags, word)) {
      Object.assign(settings, flags[word]);
      continue;
    }
    const [, long, longValue, short, shortValue] =
      /^(--[^=]+)(?:=(.*))?$|^(-\w)(.+)?$/.exec(word) || [];
    const name = long || short || word,
      spellings = Object.keys(options).find((all) => all.split(" ").includes(name));
    if (!spellings)
      throw new Error(`this form does not support ${word}; submit the script with ${command}`);
    const text = longValue ?? shortValue ?? words.shift();
    if (!text) throw new Error(`${name} needs a value`);
    try {
      const read = options[spellings](text);
      for (const many of ["gres", "licenses"])
        if (read[many]) read[many] = { ...settings[many], ...read[many] };
      Object.assign(settings, read);
    } catch (error) {
      throw new Error(`${name} ${text}: ${/** @type {Error} */ (error).message}`, { cause: error });
    }
  }
}

/** @param {string} script @returns {{ settings: Submission, problems: string[] }} */
export function readDirectives(script) {
  /** @type {Submission} */
  const settings = {};
  const problems = [],
    marks = new Set();
  for (const [index, line] of script
    .replace(/^\uFEFF/, "")
    .split(/\r?\n/)
    .entries()) {
    if (!/^\s*(#|$)/.test(line)) break; // directives end at the first command
    const [, mark, rest] = /^(#XCE|#SBATCH)(\s.*)?$/.exec(line) || [];
    if (!mark) continue;
    marks.add(mark);
    try {
      readLine(rest || "", DIALECTS[mark], Object.assign(settings, DIALECTS[mark].base));
    } catch (error) {
      problems.push(`Line ${index + 1}: ${/** @type {Error} */ (error).message}.`);
    }
  }
  if (marks.size > 1)
    problems.push("The script has both #XCE and #SBATCH lines. Use only one kind.");
  if (marks.has("#SBATCH")) {
    settings.stdout_path ??= settings.array ? "slurm-%A_%a.out" : "slurm-%j.out";
    if (settings.tasks_per_host)
      settings.ntasks ??= settings.tasks_per_host * (settings.nodes || 1);
    if (settings.nodes && settings.ntasks) settings.max_nodes = settings.nodes;
  }
  return { settings, problems };
}
