//  main: the search field and the keyboard shortcuts; starts the loop
//  SPDX-License-Identifier: MPL-2.0

import { ask, tell } from "./actions.js";
import { h, to } from "./elements.js";
import { find, main, move, place, refresh, start } from "./loop.js";
import { facts } from "./parts.js";

const single = () => localStorage.getItem("keys") !== "off";

async function showKeys() {
    const keys = [["/", "search"], ["1 to 9", "the views, from left to right"],
        ["?", "this list"]];
    const change = await ask({ title: "Shortcuts", no: "Close",
        yes: single() ? "Turn off" : "Turn on",
        text: [facts("facts", keys), !single() && h("p", {}, "They are turned off.")] });
    if (change !== undefined) localStorage.setItem("keys", single() ? "off" : "on");
}

function press(event) {
    const { key, target, ctrlKey, altKey, metaKey } = event;
    if (ctrlKey || altKey || metaKey || !single() || target.closest("input, select, dialog"))
        return;
    const item = /^[1-9]$/.test(key) && document.querySelectorAll("header nav a")[key - 1];
    if (key !== "/" && key !== "?" && !item) return;
    event.preventDefault();
    if (item) location.hash = item.hash;
    else if (key === "/") find.select();
    else showKeys();
}

find.form.addEventListener("submit", (event) => {
    event.preventDefault();
    const text = find.value.trim();
    const address = to(/^\d+$/.test(text) ? "task/" + text : text ? "search" : "groups",
        { find: text });
    if (location.hash === address) refresh(true);
    location.hash = address;
});
//  The list of groups follows each letter, without an entry in the history for it.
find.addEventListener("input", () => {
    const { view, query } = place();
    if (view !== "groups") return;
    const address = to("groups", { ...query, from: "", find: find.value.trim() });
    history.replaceState({ left: true }, "", address);
    move();
});
document.querySelector("#skip").addEventListener("click", () => main.querySelector("h1")?.focus());
document.querySelector("#keys").addEventListener("click", showKeys);
document.querySelector("#notice button").addEventListener("click", () => tell(""));
document.addEventListener("keydown", press);
start();
