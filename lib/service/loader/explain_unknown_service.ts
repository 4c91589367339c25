import { type Problem, SchemaErrors } from "../../schema/typescript/mod.ts";

const SERVICE_PREFIX = "cell:";

/**
 * Names the cause in the problems that follow from a service without types. The reader of types only sees `any`: it
 * does not know that the service was looked for in `.cell/types` and among the running ones.
 */
export function explainUnknownServices({ problems }: SchemaErrors): SchemaErrors {
  return new SchemaErrors(problems.map(explained));
}

function explained(problem: Problem): Problem {
  const { module = "", name } = problem.missing ?? {};
  if (!module.startsWith(SERVICE_PREFIX) || name !== undefined) return problem;
  const service = module.slice(SERVICE_PREFIX.length);
  return {
    ...problem,
    message: `the types of "${module}" are not known, because ${service} is not running`,
    hint: `start ${service} first, or run both with cell dev. cell check records its types for later`,
  };
}
