import { routes } from "./routes.js";

export default { fetch: (request: Request, env: unknown): Promise<Response> => routes(request, env) };
