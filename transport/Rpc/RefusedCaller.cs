using System.Net;
using Praetor.Core.Ports;

namespace Praetor.Transport.Rpc;

/// <summary>A caller that seems to be an agent, and has not got its connection. It has proven nothing.</summary>
/// <param name="Source">Its address.</param>
/// <param name="NodeName">The name in its hello; empty if none has arrived.</param>
/// <param name="Cause">Why.</param>
public sealed record RefusedCaller(IPAddress Source, string NodeName, RefusalCause Cause);
