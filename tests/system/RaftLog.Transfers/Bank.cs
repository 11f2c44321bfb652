namespace RaftLog.Transfers;

/// <summary>The tables of either service. No constraint hides a repeated effect.</summary>
internal sealed class Bank(DbContextOptions<Bank> options) : DbContext(options)
{
    internal const int Accounts = 100;

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder
            .Entity<Account>()
            .HasData(Enumerable.Range(1, Accounts).Select(static id => new Account { Id = id }));
        modelBuilder.Entity<Transfer>();
        modelBuilder.Entity<Effect>();
        modelBuilder.AddOutboxTables().AddInboxTable();
    }
}

internal sealed class Account
{
    public int Id { get; set; }

    public int Transfers { get; set; }
}

/// <summary>A committed transfer. The ids of an account's rows have the order of their commits.</summary>
internal sealed class Transfer
{
    public long Id { get; set; }

    public int Account { get; set; }

    public required string Token { get; set; }
}

/// <summary>A committed execution of the handler.</summary>
internal sealed class Effect
{
    public long Id { get; set; }

    public int Account { get; set; }

    public required string Token { get; set; }
}
