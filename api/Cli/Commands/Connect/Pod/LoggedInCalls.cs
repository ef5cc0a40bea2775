using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Api.MeshTopics;
using Praetor.Core;
using Praetor.Core.Json;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Cli.Commands.Connect.Pod;

/// <summary>Asks the servers with the token of a login, and logs in again when they no longer know it. Thread-safe.</summary>
internal sealed class LoggedInCalls : IDisposable
{
    /// <summary>A server that lags does not know a new token yet. Nor must a token that never works cause a flood of logins.</summary>
    private static readonly TimeSpan s_shortestLife = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _gate = new(1);
    private readonly RenewedClient _client;
    private readonly string _method;
    private readonly string _bearerFile;
    private readonly TimeProvider _time;
    private Login? _login;

    /// <summary>The answer that has ended the last login; null before one has.</summary>
    private volatile DatacenterFailure? _refusal;

    /// <param name="settings">The way to the servers.</param>
    /// <param name="method">The auth method.</param>
    /// <param name="bearerFile">Is read for each login, because the kubelet replaces it.</param>
    /// <param name="time">Clock.</param>
    public LoggedInCalls(ClientSettings settings, string method, string bearerFile, TimeProvider time)
    {
        _client = new RenewedClient(settings with { TokenSource = () => Volatile.Read(ref _login)?.Secret ?? "" }, time);
        (_method, _bearerFile, _time) = (method, bearerFile, time);
    }

    /// <summary>Returns the service whose identity the login gives.</summary>
    /// <exception cref="IOException">There is no login.</exception>
    public async Task<string> ServiceAsync(CancellationToken cancellation) => (await LogInAsync(cancellation)).Service;

    /// <summary>A <see cref="DatacenterCall"/>. The end of a token shows as a refusal only while no new login replaces it.</summary>
    public async ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation)
    {
        // That is how a sidecar which cannot log in learns of a deny.
        if (request is MarkQuestion)
            return await _client.AskAsync(request, cancellation);
        try
        {
            Login login = await LogInAsync(cancellation);
            DatacenterAnswer answer = await _client.AskAsync(request, cancellation);
            if (answer.Failure is not { Kind: FailureKind.UnknownToken } refusal || _time.GetElapsedTime(login.At) <= s_shortestLife)
                return answer;
            _refusal = refusal;
            Interlocked.CompareExchange(ref _login, null, login);
            await LogInAsync(cancellation);
            return await _client.AskAsync(request, cancellation);
        }
        catch (IOException failure)
        {
            return _refusal is { } ended
                ? new(ended with { Text = $"{ended.Text}, and {failure.Message}" })
                : DatacenterAnswer.Failed(failure.Message);
        }
    }

    /// <summary>Deletes the token. If that fails, it ends with the pod.</summary>
    public async Task LogOutAsync(CancellationToken cancellation)
    {
        if (Volatile.Read(ref _login) is not null)
            await _client.AskAsync(new("POST", "/v1/acl/logout"), cancellation);
    }

    public void Dispose()
    {
        _client.Dispose();
        _gate.Dispose();
    }

    private async Task<Login> LogInAsync(CancellationToken cancellation)
    {
        await _gate.WaitAsync(cancellation);
        try
        {
            return _login ??= await RequestAsync(cancellation);
        }
        catch (IOException failure)
        {
            throw new IOException($"the login with the auth method {_method} has failed: {failure.Message}");
        }
        finally
        {
            _gate.Release();
        }
    }

    private async Task<Login> RequestAsync(CancellationToken cancellation)
    {
        if (GoFile.TryReadText(_bearerFile, out string bearer) is { } unreadable)
            throw new IOException(unreadable);
        byte[] body = CompactJson.ObjectBytesOf(json =>
        {
            json.Member("AuthMethod"u8, _method);
            json.Member("BearerToken"u8, bearer.Trim());
        });
        JsonElement token = (await _client.AskAsync(new("POST", "/v1/acl/login") { Body = body }, cancellation)).Json();
        string service = token.Field("ServiceIdentities").Elements().FirstOrDefault().Text("ServiceName");
        return new Login(token.Text("SecretID"), service, _time.GetTimestamp());
    }

    /// <summary>A class, because a record would show its secret.</summary>
    private sealed class Login(string secret, string service, long at)
    {
        public string Secret => secret;

        public string Service => service;

        public long At => at;
    }
}
