using System.Security.Cryptography;
using System.Text;

namespace RaftLog.Client.Admin;

/// <summary>Implements the SCRAM credential operations of <see cref="AdminClient"/> (KIP-554).</summary>
/// <remarks>Sends one mechanism per request, because Apache Kafka rejects a request that names a user twice.</remarks>
internal sealed class UserAdmin(AdminCalls calls)
{
    private const sbyte Sha256 = 1;
    private const sbyte Sha512 = 2;
    private const int SaltBytes = 32;

    /// <summary>Brokers accept 4,096 to 16,384.</summary>
    private const int IterationsDefault = 8192;

    internal async Task<IEnumerable<UserListing>> ListAsync(CancellationToken ct)
    {
        var response = await calls
            .ReadAnyAsync<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(
                calls.NewDeadline("Listing users"),
                new DescribeUserScramCredentialsRequest { Users = null },
                static r =>
                    AdminCalls.ProblemOf(r.ErrorCode, r.ErrorMessage)
                    ?? AdminCalls.FirstProblem(r.Results.Select(static u => (u.ErrorCode, u.ErrorMessage))),
                ct
            )
            .ConfigureAwait(false);
        return response
            .Results.OrderBy(static u => u.User, StringComparer.Ordinal)
            .Select(static user =>
            {
                var iterations = new Dictionary<SaslMechanism, int>();
                foreach (var credential in user.CredentialInfos.Where(static c => c.Mechanism is Sha256 or Sha512))
                    iterations[credential.Mechanism == Sha256 ? SaslMechanism.ScramSha256 : SaslMechanism.ScramSha512] =
                        credential.Iterations;
                return new UserListing { Name = user.User, Iterations = iterations };
            });
    }

    internal Task SetPasswordAsync(
        string user,
        string password,
        SaslMechanism mechanism,
        int? iterations,
        CancellationToken ct
    )
    {
        var number = NumberOf(mechanism);
        var hash = number == Sha256 ? HashAlgorithmName.SHA256 : HashAlgorithmName.SHA512;
        var row = new AlterUserScramCredentialsRequest.ScramCredentialUpsertion
        {
            Name = user,
            Mechanism = number,
            Iterations = iterations ?? IterationsDefault,
            Salt = RandomNumberGenerator.GetBytes(SaltBytes),
        };
        var strictUtf8 = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
        row.SaltedPassword = ScramKeyDerivation.SaltPassword(
            hash,
            strictUtf8.GetBytes(password),
            row.Salt.Span,
            row.Iterations
        );
        return AlterAsync(
            $"Setting the password of user {user}",
            new AlterUserScramCredentialsRequest { Upsertions = [row] },
            ct
        );
    }

    internal Task DeletePasswordAsync(string user, SaslMechanism mechanism, CancellationToken ct) =>
        AlterAsync(
            $"Deleting the password of user {user}",
            new AlterUserScramCredentialsRequest
            {
                Deletions = [new() { Name = user, Mechanism = NumberOf(mechanism) }],
            },
            ct
        );

    private static sbyte NumberOf(SaslMechanism mechanism) =>
        mechanism switch
        {
            SaslMechanism.ScramSha256 => Sha256,
            SaslMechanism.ScramSha512 => Sha512,
            _ => throw new ArgumentOutOfRangeException(
                nameof(mechanism),
                mechanism,
                "A cluster stores credentials for ScramSha256 and ScramSha512 only."
            ),
        };

    private Task AlterAsync(string operation, AlterUserScramCredentialsRequest request, CancellationToken ct) =>
        calls.RequestAnyAsync<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(
            calls.NewDeadline(operation),
            request,
            static (response, mayHaveSucceeded) =>
                AdminCalls.FirstProblem(
                    response
                        .Results.Where(r => !(r.ErrorCode == ErrorCode.ResourceNotFound && mayHaveSucceeded))
                        .Select(static r => (r.ErrorCode, r.ErrorMessage))
                ),
            ct
        );
}
