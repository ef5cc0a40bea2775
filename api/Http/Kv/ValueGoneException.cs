namespace Praetor.Api.Http.Kv;

/// <summary>The server no longer has a value that an answer needs. If a part of the answer has left, its connection breaks.</summary>
public sealed class ValueGoneException() : IOException("a value was replaced while it was read: read again");
