import { routes } from "../../app/routes.js";

export const onRequest = (context) => routes(context.request, context.env, context);
