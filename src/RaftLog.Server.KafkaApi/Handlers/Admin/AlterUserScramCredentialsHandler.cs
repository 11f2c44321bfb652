using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authentication;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>AlterUserScramCredentials (key 51), version 0.</summary>
/// <remarks>
/// The request carries the salted password; only the derived keys are stored. Divergences from Kafka: one request may
/// set both mechanisms for a user, which Kafka documents but its controller rejects. A salted password of the wrong
/// length is rejected.
/// </remarks>
internal sealed class AlterUserScramCredentialsHandler(IAuthorizer authorizer, MetadataWriter writer, ILogger logger)
    : AsyncRequestHandler<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(logger)
{
    protected override async Task<AlterUserScramCredentialsResponse> ProcessAsync(
        RequestContext context,
        AlterUserScramCredentialsRequest request
    )
    {
        if (!authorizer.AllowsCluster(context, AclOperation.Alter))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);
        ImmutableArray<ScramAlteration> alterations =
        [
            .. request.Deletions.Select(static row => new ScramAlteration(
                row.Name,
                (ScramMechanism)row.Mechanism,
                null
            )),
            .. request.Upsertions.Select(static row => new ScramAlteration(
                row.Name,
                (ScramMechanism)row.Mechanism,
                CredentialOf(row)
            )),
        ];
        var results = await writer.DecideAsync(
            machine => machine.DecideAlterScramCredentials(alterations),
            ControllerTimeouts.DefaultMs
        );
        var rows = results.Select(result =>
        {
            context.RecordError(result.Error);
            return RowOf(result.User, result.Error, result.Message);
        });
        return new AlterUserScramCredentialsResponse { Results = [.. rows] };
    }

    protected override AlterUserScramCredentialsResponse BuildErrorResponse(
        RequestContext context,
        AlterUserScramCredentialsRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        var users = request
            .Deletions.Select(static row => row.Name)
            .Concat(request.Upsertions.Select(static row => row.Name));
        return new AlterUserScramCredentialsResponse
        {
            Results = [.. users.Distinct().Select(user => RowOf(user, error, KafkaErrorMessages.Of(error)))],
        };
    }

    /// <summary>
    /// Derives the credential. A salted password of the wrong length gives a credential without keys, which the
    /// controller rejects.
    /// </summary>
    private static ScramCredential CredentialOf(AlterUserScramCredentialsRequest.ScramCredentialUpsertion row)
    {
        var (mechanism, salt) = ((ScramMechanism)row.Mechanism, ImmutableArray.Create(row.Salt.Span));
        return row.SaltedPassword.Length == ScramCredential.HashBytesOf(mechanism)
            ? ScramKeys.OfSaltedPassword(mechanism, row.SaltedPassword.Span, salt, row.Iterations)
            : new ScramCredential(row.Iterations, salt, [], []);
    }

    private static AlterUserScramCredentialsResponse.AlterUserScramCredentialsResult RowOf(
        string user,
        ErrorCode error,
        string? message
    ) =>
        new()
        {
            User = user,
            ErrorCode = error,
            ErrorMessage = message,
        };
}
