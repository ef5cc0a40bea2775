using Praetor.Api.Cli.Commands.Connect.Proxy;
using Praetor.Api.Client;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Cli;

/// <summary>The client of a command that runs for months: it takes a new file of CAs, and leaves a silent server. Thread-safe.</summary>
internal sealed class RenewedClient(ClientSettings settings, TimeProvider time) : IDisposable
{
    private readonly Lock _gate = new();
    private ConsulClient? _client;
    private string _authorities = "";

    /// <summary>A <see cref="DatacenterCall"/>.</summary>
    public ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation) =>
        Current(out string? error) is { } client
            ? ProxyProcess.CallOf(client)(request, cancellation)
            : new(DatacenterAnswer.Failed(error!));

    public void Dispose()
    {
        lock (_gate)
            _client?.Dispose();
    }

    /// <summary>A file that cannot be used leaves the last client in place. A new one ends the requests of the last.</summary>
    private ConsulClient? Current(out string? error)
    {
        string authorities = "";
        error = settings.CaFile is { } file ? GoFile.TryReadText(file, out authorities) : null;
        lock (_gate)
        {
            if (error is null && (_client is null || authorities != _authorities)
                && (error = ConsulClient.Create(settings, out ConsulClient made)) is null)
            {
                _client?.Dispose();
                using (made)
                    _client = made.Over(new WatchedConnections(time));
                _authorities = authorities;
            }

            return _client;
        }
    }
}
