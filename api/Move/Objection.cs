using Praetor.Core.Codec;

namespace Praetor.Api.Move;

/// <summary>Why a host is not ready for the switch, and what the operator can do. The texts hold no secret.</summary>
internal sealed record Objection([Field(1)] string Text, [Field(2)] string Remedy, [Field(3)] bool CanGiveUp);
