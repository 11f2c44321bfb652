using RaftLog.Protocol;

namespace RaftLog.Coordination.Metadata;

/// <summary>One row of an AlterUserScramCredentials request.</summary>
/// <param name="User">The user's name.</param>
/// <param name="Mechanism">The mechanism, which may be unknown.</param>
/// <param name="Credential">The new credential; null to delete the existing credential.</param>
public sealed record ScramAlteration(string User, ScramMechanism Mechanism, ScramCredential? Credential);

/// <summary>The result of altering one user's credentials.</summary>
/// <param name="User">The user's name.</param>
/// <param name="Error"><see cref="ErrorCode.None"/>, or why the user was left unchanged.</param>
/// <param name="Message">Kafka's error message; null on success.</param>
public sealed record ScramAlterationResult(string User, ErrorCode Error = ErrorCode.None, string? Message = null);
