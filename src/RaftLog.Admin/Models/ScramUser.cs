using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>A user with SCRAM credentials.</summary>
/// <param name="Name">The user name.</param>
/// <param name="Credentials">The user's credentials, without salts and keys.</param>
internal sealed record ScramUser(string Name, IReadOnlyList<UserCredential> Credentials);

/// <summary>The public settings of a SCRAM credential.</summary>
/// <param name="Mechanism">SCRAM-SHA-256 or SCRAM-SHA-512.</param>
/// <param name="Iterations">The iteration count of the key derivation.</param>
internal sealed record UserCredential(string Mechanism, int Iterations);

/// <summary>A user to create, with credentials for both SCRAM mechanisms.</summary>
/// <param name="Name">The user name, without the prefix User:.</param>
/// <param name="Password">The password. The cluster stores only keys that are derived from it.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NewUser(string Name, string Password);

/// <summary>A password that replaces every credential of a user.</summary>
/// <param name="Password">The password. The cluster stores only keys that are derived from it.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record NewPassword(string Password);
