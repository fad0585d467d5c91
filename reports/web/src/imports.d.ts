declare module "*.css";

declare module "*?worker&inline" {
  const Inlined: new () => Worker;
  export default Inlined;
}

declare module "*.css?inline" {
  const text: string;
  export default text;
}
