using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Kv;

/// <summary>A command whose write can have a fence (leases 2).</summary>
internal abstract class KvWriteCommand : ClientCommand
{
    private readonly StringFlag _fence;
    private readonly StringFlag _fenceKey;

    /// <summary>Declares the flags.</summary>
    protected KvWriteCommand() : base(ClientFlagGroups.Server | ClientFlagGroups.Namespace)
    {
        _fence = Declare(new StringFlag("fence", "Fails if the lock has changed hands: LOCKINDEX, or LOCKINDEX:CREATEINDEX:SESSION as the lock command sets it in PRAETOR_FENCE."));
        _fenceKey = Declare(new StringFlag("fence-key", "Key of the lock for -fence, as the lock command sets it in PRAETOR_FENCE_KEY. The default is the key itself."));
    }

    /// <summary>The request for a key. Empty flags are sent, too, so that the agent refuses them.</summary>
    protected ApiQuery QueryOf(CliCall call, string key)
    {
        var query = new ApiQuery(KvCommands.PathOf(key));
        if (_fence.IsSet(call.Flags))
            query.With("fence", _fence.Get(call.Flags));
        if (_fenceKey.IsSet(call.Flags))
            query.With("fence-key", _fenceKey.Get(call.Flags));
        return query;
    }
}
