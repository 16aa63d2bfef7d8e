<?xml version="1.0" encoding="UTF-8"?>
<!-- A model-written example: the companies, numbers and documents are invented. -->
<gd:GoodsDeclaration xmlns:gd="urn:EEC:R:055:GoodsDeclaration:v1.2.0"
    xmlns:csdo="urn:EEC:M:SimpleDataObjects:v0.4.16" xmlns:ccdo="urn:EEC:M:ComplexDataObjects:v0.4.16"
    xmlns:casdo="urn:EEC:M:CA:SimpleDataObjects:v1.10.4" xmlns:cacdo="urn:EEC:M:CA:ComplexDataObjects:v1.10.4">
  <csdo:EDocCode>R.055</csdo:EDocCode>
  <csdo:EDocId>9e2d41c7-3b58-4c52-9d18-2e6f0a9b3c77</csdo:EDocId>
  <csdo:EDocDateTime>2026-11-16T09:40:00+09:00</csdo:EDocDateTime>
  <casdo:DeclarationKindCode>ЭК</casdo:DeclarationKindCode>
  <casdo:CustomsProcedureCode codeListId="2002">10</casdo:CustomsProcedureCode>
  <casdo:EDocIndicatorCode>ЭД</casdo:EDocIndicatorCode>
  <casdo:GoodsQuantity>1</casdo:GoodsQuantity>
  <casdo:CargoQuantity>660</casdo:CargoQuantity>
  <cacdo:DeclarantDetails>
    <csdo:SubjectName>ООО «Амур Соя»</csdo:SubjectName>
    <csdo:TaxpayerId>2801000017</csdo:TaxpayerId>
    <ccdo:SubjectAddressDetails>
      <csdo:UnifiedCountryCode codeListId="2021">RU</csdo:UnifiedCountryCode>
      <csdo:RegionName>Амурская область</csdo:RegionName>
      <csdo:CityName>Благовещенск</csdo:CityName>
      <csdo:StreetName>ул. Элеваторная, 4</csdo:StreetName>
    </ccdo:SubjectAddressDetails>
  </cacdo:DeclarantDetails>
  <cacdo:GDGoodsShipmentDetails>
    <cacdo:DepartureCountryDetails>
      <casdo:CACountryCode codeListId="2021">RU</casdo:CACountryCode>
    </cacdo:DepartureCountryDetails>
    <cacdo:DestinationCountryDetails>
      <casdo:CACountryCode codeListId="2021">CN</casdo:CACountryCode>
    </cacdo:DestinationCountryDetails>
    <cacdo:TradeCountryDetails>
      <casdo:CACountryCode codeListId="2021">CN</casdo:CACountryCode>
    </cacdo:TradeCountryDetails>
    <cacdo:DeliveryTermsDetails>
      <casdo:DeliveryTermsCode codeListId="2014">CPT</casdo:DeliveryTermsCode>
      <casdo:PlaceName>Хэйхэ</casdo:PlaceName>
    </cacdo:DeliveryTermsDetails>
    <casdo:CAValueAmount currencyCode="RUB" currencyCodeListId="2022">1320000.00</casdo:CAValueAmount>
    <cacdo:ConsignorDetails>
      <casdo:EqualIndicator>true</casdo:EqualIndicator>
    </cacdo:ConsignorDetails>
    <cacdo:ConsigneeDetails>
      <csdo:SubjectName>黑河样例粮油有限公司</csdo:SubjectName>
      <csdo:TaxpayerId>91231100MA00000017</csdo:TaxpayerId>
      <ccdo:SubjectAddressDetails>
        <csdo:UnifiedCountryCode codeListId="2021">CN</csdo:UnifiedCountryCode>
        <csdo:CityName>黑河</csdo:CityName>
        <csdo:StreetName>样例路 8 号</csdo:StreetName>
      </ccdo:SubjectAddressDetails>
    </cacdo:ConsigneeDetails>
    <cacdo:TransactionNatureDetails>
      <casdo:TransactionNatureCode>010</casdo:TransactionNatureCode>
    </cacdo:TransactionNatureDetails>
    <cacdo:GDConsignmentDetails>
      <casdo:ContainerIndicator>true</casdo:ContainerIndicator>
      <cacdo:BorderTransportDetails>
        <csdo:UnifiedTransportModeCode codeListId="2004">31</csdo:UnifiedTransportModeCode>
        <cacdo:TransportMeansItemDetails>
          <csdo:TransportMeansRegId countryCode="RU" countryCodeListId="2021">А123ВС28</csdo:TransportMeansRegId>
        </cacdo:TransportMeansItemDetails>
      </cacdo:BorderTransportDetails>
      <cacdo:BorderCustomsOfficeDetails>
        <csdo:CustomsOfficeCode>10716120</csdo:CustomsOfficeCode>
      </cacdo:BorderCustomsOfficeDetails>
    </cacdo:GDConsignmentDetails>
    <cacdo:GDGoodsItemDetails>
      <casdo:ConsignmentItemOrdinal>1</casdo:ConsignmentItemOrdinal>
      <csdo:CommodityCode>1201900000</csdo:CommodityCode>
      <casdo:GoodsDescriptionText>Соевые бобы, в мешках по 50 кг</casdo:GoodsDescriptionText>
      <csdo:UnifiedGrossMassMeasure measurementUnitCode="166" measurementUnitCodeListId="2016">33066</csdo:UnifiedGrossMassMeasure>
      <csdo:UnifiedNetMassMeasure measurementUnitCode="166" measurementUnitCodeListId="2016">33000</csdo:UnifiedNetMassMeasure>
      <cacdo:GoodsItemGroupDetails>
        <casdo:GoodsDescriptionText>урожай 2026 года</casdo:GoodsDescriptionText>
        <cacdo:CommodityGroupItemDetails>
          <cacdo:ManufacturerDetails>
            <csdo:SubjectName>КФХ «Пример»</csdo:SubjectName>
          </cacdo:ManufacturerDetails>
        </cacdo:CommodityGroupItemDetails>
      </cacdo:GoodsItemGroupDetails>
      <cacdo:CargoPackagePalletDetails>
        <casdo:CargoQuantity>660</casdo:CargoQuantity>
        <cacdo:PackagePalletDetails>
          <csdo:PackageKindCode codeListId="2013">BG</csdo:PackageKindCode>
        </cacdo:PackagePalletDetails>
      </cacdo:CargoPackagePalletDetails>
      <cacdo:ContainerListDetails>
        <cacdo:ContainerDetails>
          <casdo:ContainerId>CSQU3054383</casdo:ContainerId>
        </cacdo:ContainerDetails>
      </cacdo:ContainerListDetails>
      <cacdo:OriginCountryDetails>
        <casdo:CACountryCode codeListId="2021">RU</casdo:CACountryCode>
      </cacdo:OriginCountryDetails>
      <cacdo:CustomsProcedureDetails>
        <casdo:CustomsProcedureCode codeListId="2002">10</casdo:CustomsProcedureCode>
        <casdo:PreviousCustomsProcedureModeCode codeListId="2002">00</casdo:PreviousCustomsProcedureModeCode>
        <casdo:GoodsMoveFeatureCode codeListId="2003">000</casdo:GoodsMoveFeatureCode>
      </cacdo:CustomsProcedureDetails>
      <casdo:CAValueAmount currencyCode="RUB" currencyCodeListId="2022">1320000.00</casdo:CAValueAmount>
      <casdo:StatisticValueAmount currencyCode="USD" currencyCodeListId="2022">14500.00</casdo:StatisticValueAmount>
      <cacdo:PresentedDocDetails>
        <csdo:DocKindCode codeListId="2009">01207</csdo:DocKindCode>
        <csdo:DocId>PH-2026-0412</csdo:DocId>
        <csdo:DocCreationDate>2026-11-13</csdo:DocCreationDate>
        <csdo:DocValidityDate>2026-12-13</csdo:DocValidityDate>
      </cacdo:PresentedDocDetails>
      <cacdo:PresentedDocDetails>
        <csdo:DocKindCode codeListId="2009">02015</csdo:DocKindCode>
        <csdo:DocId>CMR-604118</csdo:DocId>
        <csdo:DocCreationDate>2026-11-16</csdo:DocCreationDate>
      </cacdo:PresentedDocDetails>
      <cacdo:PresentedDocDetails>
        <csdo:DocKindCode codeListId="2009">03011</csdo:DocKindCode>
        <csdo:DocId>UA-TC-26/09</csdo:DocId>
        <csdo:DocCreationDate>2026-09-21</csdo:DocCreationDate>
      </cacdo:PresentedDocDetails>
      <cacdo:PresentedDocDetails>
        <csdo:DocKindCode codeListId="2009">04021</csdo:DocKindCode>
        <csdo:DocId>INV-412</csdo:DocId>
        <csdo:DocCreationDate>2026-11-14</csdo:DocCreationDate>
      </cacdo:PresentedDocDetails>
    </cacdo:GDGoodsItemDetails>
  </cacdo:GDGoodsShipmentDetails>
</gd:GoodsDeclaration>
