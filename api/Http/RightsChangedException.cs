namespace Praetor.Api.Http;

/// <summary>
/// The rights of a token have changed while its read waited. The read runs again from its start, so that no decision of its route or its
/// handler outlives the wait.
/// </summary>
public sealed class RightsChangedException() : Exception("the rights of the token have changed");
