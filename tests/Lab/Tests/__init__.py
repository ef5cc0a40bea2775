"""The tests of the lab. They bound times only from below, so that a loaded machine cannot fail them."""
