import { Hono } from "hono";
import { routes } from "./routes.js";

export const app = new Hono().all("*", (c) => routes(c.req.raw, c.env));

export const onRequest = (context) => routes(context.request, context.env);
