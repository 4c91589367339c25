// The runtimes of the clients are imported `with { type: "text" }`.
declare module "*.py" {
  const text: string;
  export default text;
}
declare module "*.go" {
  const text: string;
  export default text;
}
declare module "*.rs" {
  const text: string;
  export default text;
}
declare module "*.java" {
  const text: string;
  export default text;
}
declare module "*.h" {
  const text: string;
  export default text;
}
