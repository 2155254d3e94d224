"""Builds message classes with any version of protobuf."""

import base64

from google.protobuf import descriptor_pb2, message_factory
from google.protobuf.message import Message


def message_classes(descriptor_base64: str) -> dict[str, type[Message]]:
    """Returns a file's classes by name. They stay out of protobuf's default descriptor pool."""
    file = descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(descriptor_base64))
    classes = message_factory.GetMessages([file])
    return {name.rpartition(".")[2]: each for name, each in classes.items()}
