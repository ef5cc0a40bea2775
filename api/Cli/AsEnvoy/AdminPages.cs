using System.Text.RegularExpressions;
using Praetor.Api.Grpc.Bootstrap;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Messages;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.Proxy.Requests;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Filtering;
using Praetor.Transport.Http1;

namespace Praetor.Api.Cli.AsEnvoy;

/// <summary>The part of Envoy's admin interface that the built-in proxy has (mesh 7.4). Thread-safe.</summary>
/// <param name="proxy">The proxy.</param>
/// <param name="quit">Begins the end of the process.</param>
internal sealed class AdminPages(FedProxy proxy, Action quit)
{
    /// <summary><c>troubleshoot</c> looks for our name in it.</summary>
    private static readonly Answer s_unknown =
        Answer.Page(404, "Praetor's built-in proxy answers only GET /ready, /stats and /stats/prometheus, and POST /quitquitquit\n");

    /// <summary>Returns the listeners of a bootstrap. One that must have TLS stays closed.</summary>
    public IReadOnlyList<PageListener> ListenersOf(BootstrapFile file)
    {
        List<PageListener> pages = file.Admin is null ? [] : [new PageListener("admin", file.Admin, AtAdmin)];
        foreach (AdminListener listener in file.Listeners.Where(static listener => !listener.UsesTls))
            pages.Add(new PageListener(listener.Name, listener.Address, request => At(listener, request)));
        return pages;
    }

    /// <summary>Names what <see cref="ListenersOf"/> leaves out.</summary>
    public static IEnumerable<string> WithoutEffect(BootstrapFile file) =>
        file.Listeners.Where(static listener => listener.UsesTls || listener.BackendPort is not null)
            .Select(static listener => listener.UsesTls ? $"listener {listener.Name} (TLS)" : "cluster prometheus_backend");

    private Answer AtAdmin(RequestHead request)
    {
        if (request.Method != "POST" || request.Path is not "/quitquitquit")
            return Read(request.Path.ToString(), request);
        quit();
        return Answer.Page(200, "OK\n");
    }

    private Answer At(AdminListener listener, RequestHead request) =>
        (listener.IsPrefix ? request.Path.StartsWith(listener.Path, StringComparison.Ordinal) : request.Path.SequenceEqual(listener.Path))
            ? Read(string.Concat(listener.AdminPath, request.Path[listener.Path.Length..]), request)
            : Answer.NoRoute;

    private Answer Read(string path, RequestHead request) => request.Method is not ("GET" or "HEAD") ? s_unknown : path switch
    {
        "/ready" => proxy.IsServing ? Answer.Page(200, "LIVE\n") : Answer.Page(503, "INITIALIZING\n"),
        "/stats" or "/stats/prometheus" => Stats(path != "/stats", request.Query.TrimStart('?').ToString()),
        _ => s_unknown,
    };

    private Answer Stats(bool isForPrometheus, string query)
    {
        Regex? filter = null;
        bool isUsedOnly = false;
        foreach (string parameter in query.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            switch (parameter.Split('=', 2))
            {
                case ["usedonly", ..]:
                    isUsedOnly = true;
                    break;
                case ["format", "text" or "prometheus"] format:
                    isForPrometheus |= format[1] == "prometheus";
                    break;
                case ["filter", string expression]:
                    if (!GoRegex.TryCompile(Uri.UnescapeDataString(expression), out filter, out string? error))
                        return Answer.Page(400, $"{error}\n");
                    break;
                default:
                    return Answer.Page(400, "Praetor's built-in proxy knows only filter=, usedonly, and format=text or prometheus\n");
            }
        }

        bool IsWanted(string name, long count) => (count > 0 || !isUsedOnly) && filter?.IsMatch(name) != false;
        IReadOnlyList<StatGroup> groups = proxy.Stats;
        return Answer.Page(200, isForPrometheus ? MetricsPage.ForPrometheus(groups, IsWanted) : MetricsPage.AsText(groups, IsWanted));
    }
}
