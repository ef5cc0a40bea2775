namespace Praetor.Api.Proxy.Observing;

/// <summary>Why calls fail, in the words of reports and of the API (mesh 14).</summary>
internal static class TroubleCause
{
    public const string Token = "token";
    public const string Certificate = "certificate";
    public const string Proxy = "proxy";
    public const string Port = "port";
    public const string LocalService = "local-service";
    public const string Protocol = "protocol";
    public const string Intention = "intention";
    public const string Instances = "instances";
    public const string Connection = "connection";
    public const string Tls = "tls";
    public const string RateLimit = "rate-limit";
    public const string Errors = "errors";
    public const string Configuration = "configuration";
}
