    <cacdo:GDGoodsItemDetails>
      <csdo:CommodityCode>{code}</csdo:CommodityCode>
      <csdo:UnifiedNetMassMeasure measurementUnitCode="166">{mass_kg}</csdo:UnifiedNetMassMeasure>
      <cacdo:CustomsProcedureDetails>
        <casdo:CustomsProcedureCode>{procedure}</casdo:CustomsProcedureCode>
        <casdo:PreviousCustomsProcedureModeCode>{previous}</casdo:PreviousCustomsProcedureModeCode>
      </cacdo:CustomsProcedureDetails>
      <casdo:CAValueAmount currencyCode="USD">{value_usd}</casdo:CAValueAmount>
      <cacdo:PresentedDocDetails><csdo:DocId>{cites}</csdo:DocId></cacdo:PresentedDocDetails>
    </cacdo:GDGoodsItemDetails>
