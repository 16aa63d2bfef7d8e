import createClient from "openapi-fetch";
import type { paths } from "./gateway.js";

const headers = { authorization: `Bearer ${process.env.TOKEN}` };
const client = createClient<paths>({ baseUrl: process.env.GATEWAY, headers });
const { data, error } = await client.GET("/v1/movements/{mrn}", { params: { path: { mrn: process.argv[2] } } });
if (!data) throw new Error(error.detail ?? error.title);
const planned_ms: number = data.record.planned.time_ms;
console.log(data.record.mrn, String(planned_ms));
