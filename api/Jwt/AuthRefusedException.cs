namespace Praetor.Api.Jwt;

/// <summary>
/// A token, or the keys or settings that verify it, are refused. Clients without a token see the message, so it must not contain secrets
/// or answers of other servers.
/// </summary>
internal sealed class AuthRefusedException(string message) : Exception(message)
{
    /// <summary>Runs a step, and adds a prefix to the message if it is refused.</summary>
    public static async Task<T> NamedAsync<T>(string about, Func<Task<T>> step)
    {
        try
        {
            return await step().ConfigureAwait(false);
        }
        catch (AuthRefusedException refused)
        {
            throw new AuthRefusedException($"{about}: {refused.Message}");
        }
    }
}
