namespace Praetor.Api.Move;

/// <summary>Why a host is not ready for the switch, and what the operator can do. The texts hold no secret.</summary>
internal sealed record Objection(string Text, string Remedy, bool CanGiveUp);
