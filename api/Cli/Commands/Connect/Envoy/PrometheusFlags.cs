using System.Globalization;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Grpc.Bootstrap;

namespace Praetor.Api.Cli.Commands.Connect.Envoy;

/// <summary>The flags for the listener at <c>envoy_prometheus_bind_addr</c> (dataplane 3). Wrong ones throw a text for the user.</summary>
internal sealed class PrometheusFlags
{
    private readonly StringFlag _backendPort = new("prometheus-backend-port",
        "Port on the address of -admin-bind that answers scrapes in Envoy's place, for example with merged metrics.");

    private readonly StringFlag _scrapePath = new("prometheus-scrape-path",
        "Path of the metrics at envoy_prometheus_bind_addr.", unset: BootstrapRequest.DefaultScrapePath);

    private readonly StringFlag _caFile = new("prometheus-ca-file", "With TLS for Prometheus: PEM file with the CA of clients.");
    private readonly StringFlag _caPath = new("prometheus-ca-path", "With TLS for Prometheus: directory of such files.");
    private readonly StringFlag _certificate = new("prometheus-cert-file", "Certificate with which Envoy serves Prometheus over TLS.");
    private readonly StringFlag _key = new("prometheus-key-file", "Private key of that certificate.");

    public IEnumerable<CliFlag> All => [_backendPort, _scrapePath, _caFile, _caPath, _certificate, _key];

    public string ScrapePath(CliCall call) =>
        _scrapePath.Get(call.Flags) is ['/', ..] path ? path : throw new FormatException("-prometheus-scrape-path must begin with /");

    public int? BackendPort(CliCall call) => _backendPort.Get(call.Flags) is not { Length: > 0 } text ? null
        : ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0 ? port
        : throw new FormatException("-prometheus-backend-port must be a number from 1 to 65535");

    public PrometheusTls? Tls(CliCall call)
    {
        string file = _caFile.Get(call.Flags), path = _caPath.Get(call.Flags);
        string certificate = _certificate.Get(call.Flags), key = _key.Get(call.Flags);
        if ((file + path + certificate + key).Length == 0)
            return null;
        if ((file + path).Length == 0 || certificate.Length == 0 || key.Length == 0)
        {
            throw new FormatException("Must provide a CA (-prometheus-ca-file or -prometheus-ca-path) as well as "
                + "-prometheus-cert-file and -prometheus-key-file to enable TLS for prometheus metrics");
        }

        return path.Length == 0 ? new PrometheusTls(certificate, key, file, null)
            : new PrometheusTls(certificate, key, null, HostLookups.Authorities(call.Io, file, path));
    }
}
