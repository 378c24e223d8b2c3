//  An app in CommonJS, for the tests in this folder
//  SPDX-License-Identifier: MPL-2.0

const { App, current } = require("stint");

const app = new App("orders");
const order = app.function("order", async (card) => {
    const receipt = await current().step("charge", () => ({ card }));
    await current().sleep("cooling", 1);
    return [receipt];
});
const nap = app.function("nap", () => new Promise((resolve) => setTimeout(resolve, 1000, "awake")));

module.exports = { app, nap, order };
