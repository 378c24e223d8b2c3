"""Turns texts into vectors with all-MiniLM-L6-v2, which each process of a worker loads once.

A worker needs onnxruntime, tokenizers 1 and huggingface_hub. A caller needs only stint.
"""
#  SPDX-License-Identifier: MPL-2.0
import os
from typing import Any

import stint

MODEL = "Xenova/all-MiniLM-L6-v2"
app = stint.App("embed")
tokenizer: Any = None
session: Any = None


@app.setup
def load() -> None:
    global tokenizer, session
    import huggingface_hub  # type: ignore[import]
    import onnxruntime  # type: ignore[import]
    import tokenizers  # type: ignore[import]

    tokenizer = tokenizers.Tokenizer.from_pretrained(MODEL).compile()
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = int(os.environ.get("OMP_NUM_THREADS", 0))
    path = huggingface_hub.hf_hub_download(MODEL, "onnx/model.onnx")
    session = onnxruntime.InferenceSession(path, options)


@app.function(attempts=3, time_limit="1m")
def embed(texts: list[str]) -> list[list[float]]:
    """Returns a vector of length 1 for the first 128 tokens of each text."""
    encoded = tokenizer.encode_batch(texts)
    [states] = session.run(None, {"input_ids": [text.ids for text in encoded],
                                  "attention_mask": [text.attention_mask for text in encoded],
                                  "token_type_ids": [text.type_ids for text in encoded]})
    sums = [text.attention_mask @ tokens for text, tokens in zip(encoded, states)]
    return [(vector / (vector @ vector) ** 0.5).tolist() for vector in sums]


@app.bulk(size=32, wait="20ms", attempts=3, time_limit="1m")
def embed_one(texts: list[str]) -> Any:
    """The same for tasks that have one text each."""
    return embed(texts)
