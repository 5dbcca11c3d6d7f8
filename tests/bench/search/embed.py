"""Embeds WordNet's definitions with all-MiniLM-L6-v2: embed.py WORDNET_DICT OUTPUT.npy."""

import sys
from pathlib import Path

import numpy as np
import onnxruntime
from huggingface_hub import hf_hub_download
from tokenizers import Tokenizer

MODEL = "Xenova/all-MiniLM-L6-v2"
BATCH = 16


def definitions(directory):
    """Yields each synset's gloss without its example sentences."""
    for part in ("noun", "verb", "adj", "adv"):
        for line in (directory / f"data.{part}").read_text(encoding="utf-8").splitlines():
            if not line.startswith(" "):
                yield line.split("|", 1)[1].split('; "')[0].strip()


def embed(texts):
    """Returns unit vectors. A batch holds texts of one length, so it needs no padding."""
    tokenizer = Tokenizer.from_file(hf_hub_download(MODEL, "tokenizer.json"))
    tokenizer.no_padding()
    options = onnxruntime.SessionOptions()
    options.add_session_config_entry("session.intra_op.allow_spinning", "0")
    weights = hf_hub_download(MODEL, "onnx/model_quantized.onnx")
    model = onnxruntime.InferenceSession(weights, options)
    tokens = [tokenizer.encode(text).ids for text in texts]
    lengths = np.array([len(ids) for ids in tokens])
    vectors = np.empty((len(texts), 384), np.float32)
    for length in np.unique(lengths):
        rows = np.flatnonzero(lengths == length)
        for start in range(0, len(rows), BATCH):
            batch = rows[start : start + BATCH]
            ids = np.array([tokens[row] for row in batch], np.int64)
            inputs = {
                "input_ids": ids,
                "attention_mask": np.ones_like(ids),
                "token_type_ids": np.zeros_like(ids),
            }
            vectors[batch] = model.run(None, inputs)[0].mean(axis=1)
        done = lengths[lengths <= length].sum() / lengths.sum()
        print(f"\rEmbedding: {done:.0%}", end="", file=sys.stderr, flush=True)
    print(file=sys.stderr)
    return vectors / np.linalg.norm(vectors, axis=1, keepdims=True)


if __name__ == "__main__":
    np.save(sys.argv[2], embed(list(definitions(Path(sys.argv[1])))))
